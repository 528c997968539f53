// Shared data sources for the fleet.

import { computed, effect, signal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import type { Attributes, FailedMachine, Verdict, ZoneResponse } from "../api-types";
import { api } from "../api";
import { Source, useQuery, useData } from "../data";
import { childPath, runningMachine, machinesOf, buildTree, markDoubtful, type Zone } from "./model";
import { asNumber } from "../values";
import { setHostNames } from "./names";

export const agent = new Source(api.agent, { intervalMs: 60_000 });
export const alarms = new Source(api.alarms, { intervalMs: 10_000, urgentEvents: ["history"] });
export const topics = new Source(api.topics, { intervalMs: 2000 });
export const allTopics = new Source(api.allTopics, { intervalMs: 2000 });
export const groups = new Source(api.ordered, { intervalMs: 5000 });
export const paths = new Source(api.paths, { intervalMs: 3000 });
export const services = new Source(api.services, { intervalMs: 3000 });
/** The agent asks other regions for these, so they refresh less often. */
export const fleetServices = new Source(api.fleetServices, { intervalMs: 10_000 });
export const verdict = new Source(api.verdict, { intervalMs: 10_000, urgentEvents: ["history"] });
export const storeStatus = new Source(api.store, { intervalMs: 3000 });
export const charts = new Source(api.charts, { intervalMs: 10_000 });

const HOUR_MS = 3_600_000;
/** Events of the last hour. */
export const lastHour = new Source(
  (abortSignal) => api.history(new Date(Date.now() - HOUR_MS), abortSignal),
  { intervalMs: 60_000, urgentEvents: ["history"] },
);

const ownZones = new Source(loadOwnZones, {
  intervalMs: 30_000,
  events: ["table"],
  urgentEvents: ["history"],
  throttleMs: 3000,
});
const remoteZones = new Source(loadRemoteZones, {
  intervalMs: 15_000,
  events: ["table"],
  throttleMs: 2000,
});
const hosts = new Source(loadHosts, { intervalMs: 30_000, events: ["history"], throttleMs: 5000 });

/** Loads the failed machines after the zones, so that one that has just failed is in either. */
async function loadOwnZones(
  abortSignal: AbortSignal,
): Promise<{ zones: ZoneResponse[]; down: FailedMachine[] }> {
  return { zones: await api.ownZones(abortSignal), down: await api.down(abortSignal) };
}

/** Maximum number of remote zones that the map loads. The rest are treated as leaves. */
const REMOTE_ZONES_MAX = 64;
/**
 * Each remote zone costs the agent a request, so it is cached this long unless its counts change.
 */
const REMOTE_ZONE_TTL_MS = 30_000;

interface CachedZone {
  response: ZoneResponse;
  fetchedAt: number;
  /** The counts in the zone's row when it was fetched. */
  fingerprint: string;
}
let zoneCache = new Map<string, CachedZone>();

/** Loads the non-leaf zones off the agent's own path. Their regions are known only by counts. */
async function loadRemoteZones(abortSignal: AbortSignal): Promise<ZoneResponse[]> {
  const own = ownZones.data.value.value?.zones ?? (await api.ownZones(abortSignal));
  const ownPaths = new Set(own.map((zone) => zone.path));
  const loaded = new Map<string, CachedZone>();
  let level = own;
  while (level.length && loaded.size < REMOTE_ZONES_MAX) {
    const rows = level
      .filter((zone) => !zone.region)
      .flatMap((zone) =>
        zone.rows.map((row) => ({
          path: childPath(zone.path, row.name),
          attributes: row.attributes,
        })),
      );
    const pending = rows.filter(
      (row) => !ownPaths.has(row.path) && (asNumber(row.attributes.depth) ?? 1) > 1,
    );
    const next = await Promise.all(
      pending.slice(0, REMOTE_ZONES_MAX - loaded.size).map(async (row) => {
        const { nmembers, fleet_down: failed, fleet_alarms: alarmed } = row.attributes;
        const fingerprint = JSON.stringify([nmembers, failed, alarmed]);
        const cached = zoneCache.get(row.path);
        if (
          cached?.fingerprint === fingerprint
          && Date.now() - cached.fetchedAt < REMOTE_ZONE_TTL_MS
        )
          return cached;
        try {
          return {
            response: await api.zone(row.path, abortSignal),
            fetchedAt: Date.now(),
            fingerprint,
          };
        } catch (error) {
          if (abortSignal.aborted) throw error;
          // The zone is unreachable: keep the cached response.
          return cached;
        }
      }),
    );
    level = next.flatMap((entry) => (entry ? [entry.response] : []));
    next.forEach((entry) => entry && loaded.set(entry.response.path, entry));
  }
  zoneCache = loaded;
  return [...loaded.values()].map((entry) => entry.response);
}

/** In larger fleets the map uses counts instead of individual machines. */
const HOSTS_MAX = 2000;
const COLUMNS = [
  "id",
  "zone",
  "hostname",
  "cpus",
  "load",
  "memory",
  "memory_used",
  "agent",
  "unheard",
];

/** A further attribute of all machines, by which the map is coloured. */
const extraAttribute = signal<string | undefined>(undefined);

async function loadHosts(abortSignal: AbortSignal): Promise<Attributes[]> {
  const [root] = ownZones.data.value.value?.zones ?? (await api.ownZones(abortSignal));
  const isSmall = (asNumber(root?.summary.nmembers) ?? 0) <= HOSTS_MAX;
  const columns = [
    ...COLUMNS,
    ...(extraAttribute.value === undefined ? [] : [extraAttribute.value]),
  ].map((name) => `"${name}"`);
  const where = isSmall ? "" : " WHERE unheard IS NOT NULL";
  const response = await api.hosts(
    `SELECT ${columns.join(", ")} FROM hosts${where} LIMIT ${HOSTS_MAX}`,
    {},
    abortSignal,
  );
  return response.rows;
}

/** Loads one more attribute of all machines. */
export function setExtraAttribute(name: string | undefined): void {
  const attribute = name === undefined || COLUMNS.includes(name) ? undefined : name;
  if (extraAttribute.value === attribute) return;
  extraAttribute.value = attribute;
  void hosts.reload();
}

const fleet = computed((): Zone | undefined => {
  const own = ownZones.data.value.value?.zones;
  const region = own?.at(-1)?.path;
  if (!own || region === undefined) return undefined;
  const others = remoteZones.data.value.value ?? [];
  const zones = new Map([...others, ...own].map((zone) => [zone.path, zone]));
  return buildTree({
    zones,
    region,
    down: ownZones.data.value.value?.down ?? [],
    hosts: hosts.data.value.value ?? [],
  });
});

effect(() => setHostNames(fleet.value ? machinesOf(fleet.value) : []));

/** How long the first render waits for data. */
const PREFETCH_TIMEOUT_MS = 60;

/** Prefetches data for the first render. Resolves when it arrives, or after a short timeout. */
export async function prefetch(): Promise<void> {
  const all = Promise.all([ownZones, agent, alarms].map((source) => source.prefetch()));
  await Promise.race([all, new Promise((resolve) => setTimeout(resolve, PREFETCH_TIMEOUT_MS))]);
}

/** The fleet as loaded so far; undefined until the first response. */
export function useFleet(): Zone | undefined {
  useData(ownZones);
  useData(remoteZones);
  useData(hosts);
  return fleet.value;
}

/** How often a verdict that lags behind the machines is fetched. */
const CATCH_UP_MS = 1000;

/**
 * The verdict, for a page that also shows the machines. The two come from separate requests, so it
 * is undefined while it says "ok" beside a machine that is down.
 */
export function useVerdict(shown: Zone | undefined): Verdict | undefined {
  const data = useData(verdict);
  const downCount = shown?.counts.down ?? 0;
  const isBehind = downCount > 0 && data.value?.status === "ok";
  useEffect(() => void verdict.prefetch(), [downCount]);
  useEffect(() => {
    const timer = isBehind ? setTimeout(() => void verdict.prefetch(), CATCH_UP_MS) : undefined;
    return () => clearTimeout(timer);
  }, [isBehind, data]);
  return isBehind ? undefined : data.value;
}

/** Names of attributes that machines of the agent's region have. */
export const attributeNames = computed((): string[] => {
  const region = ownZones.data.value.value?.zones.at(-1);
  const names = new Set(region?.rows.flatMap((row) => Object.keys(row.attributes)));
  return [...names].filter((name) => !name.startsWith("&")).sort();
});

/** A zone with its machines. In a large fleet, a region's machines are loaded on demand. */
export function useRegion(zone: Zone | undefined): Zone | undefined {
  const isMissing = zone?.isRegion === true && zone.machines.length < zone.total - zone.counts.down;
  const path = isMissing ? zone.path : undefined;
  const { value } = useQuery(
    async (abortSignal) => (path === undefined ? undefined : api.zone(path, abortSignal)),
    [path],
    { intervalMs: 15_000 },
  );
  if (!zone || !value || value.path !== path) return zone;
  return {
    ...zone,
    machines: markDoubtful(value.rows.map((row) => runningMachine(zone.path, row.attributes, row))),
  };
}

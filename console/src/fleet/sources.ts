// Data about the fleet that several parts of the page share.

import { computed, effect, signal } from "@preact/signals";
import type { Attributes, ZoneAnswer } from "../answers";
import { api } from "../api";
import { Source, useAnswer, useData } from "../data";
import { below, machine, machinesOf, number, tree, withDoubts, type Zone } from "./model";
import { setHostNames } from "./names";

export const agent = new Source(api.agent, { everyMs: 60_000 });
export const alarms = new Source(api.alarms, { everyMs: 10_000, atOnce: ["history"] });
export const topics = new Source(api.topics, { everyMs: 2000 });
export const allTopics = new Source(api.allTopics, { everyMs: 2000 });
export const groups = new Source(api.ordered, { everyMs: 5000 });
export const paths = new Source(api.paths, { everyMs: 3000 });
export const services = new Source(api.services, { everyMs: 3000 });
/** The agent asks other regions for these, so they refresh less often. */
export const fleetServices = new Source(api.fleetServices, { everyMs: 10_000 });
export const storeStatus = new Source(api.store, { everyMs: 3000 });
export const charts = new Source(api.charts, { everyMs: 10_000 });

const HOUR_MS = 3_600_000;
/** Events of the last hour. */
export const lastHour = new Source((stop) => api.history(new Date(Date.now() - HOUR_MS), stop), {
  everyMs: 60_000,
  atOnce: ["history"],
});

const down = new Source(api.down, { everyMs: 60_000, atOnce: ["history"] });
const ownZones = new Source(api.ownZones, {
  everyMs: 30_000,
  on: ["table"],
  atOnce: ["history"],
  leastMs: 3000,
});
const otherZones = new Source(loadOthers, { everyMs: 15_000, on: ["table"], leastMs: 2000 });
const hosts = new Source(loadHosts, { everyMs: 30_000, on: ["history"], leastMs: 5000 });

/**
 * Maximum number of zones off the agent's path that the map loads. The others count as one each.
 */
const OTHERS_MAX = 64;
/**
 * The agent asks another one for each such zone: no more often than this, unless its numbers
 * change.
 */
const OTHERS_EVERY_MS = 30_000;

interface Held {
  answer: ZoneAnswer;
  at: number;
  /** The numbers in its row when it was loaded. */
  told: string;
}
let held = new Map<string, Held>();

/**
 * Loads the zones off the agent's own path that have zones below them. Their regions stay numbers.
 */
async function loadOthers(stop: AbortSignal): Promise<ZoneAnswer[]> {
  const own = ownZones.data.value.value ?? (await api.ownZones(stop));
  const isOwn = new Set(own.map((zone) => zone.path));
  const found = new Map<string, Held>();
  let level = own;
  while (level.length && found.size < OTHERS_MAX) {
    const rows = level
      .filter((zone) => !zone.region)
      .flatMap((zone) =>
        zone.rows.map((row) => ({ path: below(zone.path, row.name), attributes: row.attributes })),
      );
    const wanted = rows.filter(
      (row) => !isOwn.has(row.path) && (number(row.attributes.depth) ?? 1) > 1,
    );
    const next = await Promise.all(
      wanted.slice(0, OTHERS_MAX - found.size).map(async (row) => {
        const { nmembers, fleet_down: failed, fleet_alarms: alarmed } = row.attributes;
        const told = JSON.stringify([nmembers, failed, alarmed]);
        const before = held.get(row.path);
        if (before?.told === told && Date.now() - before.at < OTHERS_EVERY_MS) return before;
        try {
          return { answer: await api.zone(row.path, stop), at: Date.now(), told };
        } catch (error) {
          if (stop.aborted) throw error;
          // No agent there answers: what is known stays.
          return before;
        }
      }),
    );
    level = next.flatMap((it) => (it ? [it.answer] : []));
    next.forEach((it) => it && found.set(it.answer.path, it));
  }
  held = found;
  return [...found.values()].map((it) => it.answer);
}

/** The map draws each machine up to this number, and beyond it only numbers. */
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
const extra = signal<string | undefined>(undefined);

async function loadHosts(stop: AbortSignal): Promise<Attributes[]> {
  const [root] = ownZones.data.value.value ?? (await api.ownZones(stop));
  const isSmall = (number(root?.summary.nmembers) ?? 0) <= HOSTS_MAX;
  const columns = [...COLUMNS, ...(extra.value === undefined ? [] : [extra.value])].map(
    (name) => `"${name}"`,
  );
  const which = isSmall ? "" : " WHERE unheard IS NOT NULL";
  const found = await api.hosts(
    `SELECT ${columns.join(", ")} FROM hosts${which} LIMIT ${HOSTS_MAX}`,
    {},
    stop,
  );
  return found.rows;
}

/** Loads one more attribute of all machines. */
export function wantAttribute(name: string | undefined): void {
  const wanted = name === undefined || COLUMNS.includes(name) ? undefined : name;
  if (extra.value === wanted) return;
  extra.value = wanted;
  void hosts.reload();
}

const fleet = computed((): Zone | undefined => {
  const own = ownZones.data.value.value;
  const region = own?.at(-1)?.path;
  if (!own || region === undefined) return undefined;
  const others = otherZones.data.value.value ?? [];
  const zones = new Map([...others, ...own].map((zone) => [zone.path, zone]));
  return tree({
    zones,
    region,
    down: down.data.value.value ?? [],
    hosts: hosts.data.value.value ?? [],
  });
});

effect(() => setHostNames(fleet.value ? machinesOf(fleet.value) : []));

/** The time for which the first drawing waits for data. */
const SOON_MS = 60;

/** Asks for what the first page needs. Returns when it is there, or soon. */
export async function foresee(): Promise<void> {
  const all = Promise.all([ownZones, agent, alarms, down].map((it) => it.foresee()));
  await Promise.race([all, new Promise((resolve) => setTimeout(resolve, SOON_MS))]);
}

/** The whole fleet, as far as it is known; undefined until the first answer. */
export function useFleet(): Zone | undefined {
  useData(ownZones);
  useData(otherZones);
  useData(down);
  useData(hosts);
  return fleet.value;
}

/** Names of attributes that machines of the agent's region have. */
export const attributeNames = computed((): string[] => {
  const region = ownZones.data.value.value?.at(-1);
  const names = new Set(region?.rows.flatMap((row) => Object.keys(row.attributes)));
  return [...names].filter((name) => !name.startsWith("&")).sort();
});

/** A zone with its machines. Those of a region in a large fleet are loaded when it is looked at. */
export function useRegion(zone: Zone | undefined): Zone | undefined {
  const isMissing = zone?.isRegion === true && zone.machines.length < zone.total - zone.counts.down;
  const path = isMissing ? zone.path : undefined;
  const { value } = useAnswer(
    async (stop) => (path === undefined ? undefined : api.zone(path, stop)),
    [path],
    { everyMs: 15_000 },
  );
  if (!zone || !value || value.path !== path) return zone;
  return {
    ...zone,
    machines: withDoubts(value.rows.map((row) => machine(zone.path, row.attributes, row))),
  };
}

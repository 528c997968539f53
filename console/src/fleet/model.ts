// The fleet model: a tree of zones whose leaves are regions with machines.

import { byName } from "../formats";
import type { Attributes, FailedMachine, Json, LostZone, Row, ZoneResponse } from "../api-types";
import { asNumber } from "../values";
import { displayName } from "./names";

export type State = "up" | "doubtful" | "down";
export type Counts = Readonly<Record<State, number>>;

export interface Machine {
  name: string;
  /** Its region. */
  zone: string;
  member?: string;
  state: State;
  /** When it went down. */
  since?: Date;
  /** Why it is not up, as reported by the agent. */
  reason?: string;
  /** Machines in its region that receive nothing from it. */
  suspectedBy: readonly string[];
  /** Seconds since the last update, if known. */
  age?: number;
  attributes: Attributes;
}

export interface Zone {
  /** Such as `/eu/paris`; `/` is the whole fleet. */
  path: string;
  /** The last part of its path. */
  name: string;
  isRegion: boolean;
  /** Whether no agent in it answers. Its machines then count as down. */
  isLost?: boolean;
  /** The number of machines, those that are down included. */
  total: number;
  counts: Counts;
  /** Whether failures in it are known. Older agents do not report them. */
  reportsFailures: boolean;
  /** Machines with an alarm. */
  alarms: number;
  /** Load per core: 1 means fully busy. */
  load?: number;
  cpus?: number;
  /** Bytes. */
  memory?: number;
  /** The share of memory in use. */
  memoryUsed?: number;
  /** The child zones loaded so far. */
  zones: readonly Zone[];
  /** Its machines, if it is a region and they are loaded. */
  machines: readonly Machine[];
}

export function asText(value: Json | undefined): string | undefined {
  return typeof value === "string" && value !== "" ? value : undefined;
}

/** The path of a zone's child. */
export function childPath(zone: string, name: string): string {
  return `${zone === "/" ? "" : zone}/${name}`;
}

export function isWithin(path: string, zone: string): boolean {
  return zone === "/" || path === zone || path.startsWith(`${zone}/`);
}

/** A machine's load: 1 if all its cores are busy. */
export function loadOf({ attributes }: { attributes: Attributes }): number | undefined {
  const [load, cpus] = [asNumber(attributes.load), asNumber(attributes.cpus)];
  return load !== undefined && cpus ? load / cpus : undefined;
}

/** The version that a machine's agent runs. */
export function versionOf({ attributes }: { attributes: Attributes }): string | undefined {
  return asText(attributes.agent)?.replace(/^spinglass /, "");
}

/** Builds a running machine from its row, whose `unheard` lists the peers that it suspects. */
export function runningMachine(zone: string, attributes: Attributes, row?: Row): Machine {
  const name = row?.name ?? asText(attributes.id) ?? "";
  return {
    name,
    zone,
    state: "up",
    suspectedBy: [],
    attributes,
    ...(row?.member !== undefined && { member: row.member }),
    ...(row && { age: row.age }),
  };
}

export function downMachine({
  name,
  zone,
  member,
  since,
  reason,
  attributes,
}: FailedMachine): Machine {
  return {
    name,
    zone,
    member,
    state: "down",
    since: new Date(since),
    reason,
    suspectedBy: [],
    attributes,
  };
}

/** Reports needed to mark a machine doubtful. A lone reporter may itself be at fault. */
const MIN_REPORTERS = 2;

/**
 * Marks the doubtful machines among a region's running ones. If the list is incomplete, doubtful
 * machines missing from it are added with only their names.
 */
export function markDoubtful(machines: readonly Machine[], isComplete = true): Machine[] {
  const reporters = new Map<string, string[]>();
  for (const { name, attributes } of machines) {
    if (!Array.isArray(attributes.unheard)) continue;
    for (const other of attributes.unheard) {
      if (typeof other === "string") reporters.set(other, [...(reporters.get(other) ?? []), name]);
    }
  }
  const threshold = isComplete
    ? Math.min(MIN_REPORTERS, Math.max(1, machines.length - 1))
    : MIN_REPORTERS;
  const marked = machines.map((machine): Machine => {
    const suspectedBy = reporters.get(machine.name) ?? [];
    return {
      ...machine,
      suspectedBy,
      state: suspectedBy.length >= threshold ? "doubtful" : machine.state,
    };
  });
  const zone = machines[0]?.zone;
  if (isComplete || zone === undefined) return marked;
  const names = new Set(machines.map((machine) => machine.name));
  const missing = [...reporters].filter(
    ([name, reportedBy]) => !names.has(name) && reportedBy.length >= threshold,
  );
  return [
    ...marked,
    ...missing.map(([name, suspectedBy]): Machine => ({
      name,
      zone,
      state: "doubtful",
      suspectedBy,
      attributes: {},
    })),
  ];
}

/** Most severe first. */
const RANK: Counts = { down: 0, doubtful: 1, up: 2 };

export function byState(a: Machine, b: Machine): number {
  return (
    RANK[a.state] - RANK[b.state]
    || byName(a.zone, b.zone)
    || byName(displayName(a), displayName(b))
  );
}

/** The responses from which the tree is built. */
export interface FleetData {
  /** Zones by their path, the root included. */
  zones: ReadonlyMap<string, ZoneResponse>;
  /** Failed machines of the agent's own region. */
  down: readonly FailedMachine[];
  /** Rows of running machines anywhere, with at least `id` and `zone`. */
  hosts: readonly Attributes[];
  /** The agent's own region. */
  region: string;
}

/** Builds the tree below the root. */
export function buildTree(data: FleetData): Zone {
  const hosts = new Map<string, Machine[]>();
  for (const attributes of data.hosts) {
    const zone = asText(attributes.zone);
    if (zone === undefined) continue;
    const inZone = hosts.get(zone);
    if (inZone) inZone.push(runningMachine(zone, attributes));
    else hosts.set(zone, [runningMachine(zone, attributes)]);
  }
  return buildZone("/", data.zones.get("/")?.summary ?? {}, data, hosts);
}

function buildZone(
  path: string,
  summary: Attributes,
  data: FleetData,
  hosts: ReadonlyMap<string, Machine[]>,
): Zone {
  const response = data.zones.get(path);
  const isRegion = response?.region ?? (asNumber(summary.depth) ?? 1) <= 1;
  const lost = response?.lost ?? [];
  const zones = (isRegion ? [] : (response?.rows ?? []))
    .map((row) => buildZone(childPath(path, row.name), row.attributes, data, hosts))
    .filter((zone) => !lost.some((it) => it.path === zone.path))
    .concat(lost.map(lostZone));
  const failed = path === data.region ? data.down.map(downMachine) : [];
  // The lists come from separate requests, so a machine that has just failed may be in both.
  const hasFailed = (row: Row): boolean => failed.some((machine) => machine.member === row.member);
  const running = !isRegion
    ? []
    : response
      ? response.rows
          .filter((row) => !hasFailed(row))
          .map((row) => runningMachine(path, row.attributes, row))
      : (hosts.get(path) ?? []);
  const reportedCount = asNumber(summary.nmembers);
  const isComplete = response?.whole ?? running.length >= (reportedCount ?? 0);
  const machines = [...markDoubtful(running, isComplete), ...failed].sort(byState);
  const base = {
    path,
    isRegion,
    zones,
    machines,
    name: path.slice(path.lastIndexOf("/") + 1),
    ...resourceUsage(summary),
  };
  // Sum over the children: unlike the zone's summary, they know which machines are doubtful.
  if (zones.length) {
    const sum = (select: (zone: Zone) => number): number =>
      zones.reduce((all, zone) => all + select(zone), 0);
    const counts = {
      up: sum((zone) => zone.counts.up),
      doubtful: sum((zone) => zone.counts.doubtful),
      down: sum((zone) => zone.counts.down),
    };
    return {
      ...base,
      counts,
      total: sum((zone) => zone.total),
      alarms: sum((zone) => zone.alarms),
      reportsFailures: zones.every((zone) => zone.reportsFailures),
    };
  }
  const doubtful = machines.filter((machine) => machine.state === "doubtful").length;
  const down = path === data.region ? failed.length : (asNumber(summary.fleet_down) ?? 0);
  const present = response?.whole ? running.length : (reportedCount ?? running.length);
  const up = Math.max(0, present - doubtful);
  return {
    ...base,
    counts: { up, doubtful, down },
    total: up + doubtful + down,
    alarms: asNumber(summary.fleet_alarms) ?? 0,
    reportsFailures: path === data.region || asNumber(summary.fleet_down) !== undefined,
  };
}

function lostZone({ path, machines: total, machine: name, since }: LostZone): Zone {
  const down = { zone: path, state: "down" as const, since: new Date(since), suspectedBy: [] };
  return {
    path,
    name: path.slice(path.lastIndexOf("/") + 1),
    isRegion: true,
    isLost: true,
    total,
    counts: { up: 0, doubtful: 0, down: total },
    reportsFailures: true,
    alarms: 0,
    zones: [],
    machines: name === null ? [] : [{ ...down, name, attributes: {} }],
  };
}

/** Load and memory of a zone, where the summary function `fleet` is installed. */
function resourceUsage(summary: Attributes): Pick<Zone, "load" | "cpus" | "memory" | "memoryUsed"> {
  const [load, cpus] = [asNumber(summary.fleet_load), asNumber(summary.fleet_cpus)];
  const memory = asNumber(summary.fleet_memory);
  const memoryUsed = asNumber(summary.fleet_memory_used);
  return {
    ...(load !== undefined && cpus && { load: load / cpus }),
    ...(cpus !== undefined && { cpus }),
    ...(memory !== undefined && { memory }),
    ...(memoryUsed !== undefined && { memoryUsed }),
  };
}

/** The zone at a path, if the tree has it. */
export function findZone(zone: Zone, path: string): Zone | undefined {
  if (zone.path === path) return zone;
  const next = zone.zones.find((candidate) => isWithin(path, candidate.path));
  return next && findZone(next, path);
}

/** All regions below a zone, or itself. */
export function regionsOf(zone: Zone): Zone[] {
  return zone.zones.length ? zone.zones.flatMap(regionsOf) : [zone];
}

/** All machines below a zone that are loaded. */
export function machinesOf(zone: Zone): Machine[] {
  return regionsOf(zone).flatMap((region) => region.machines);
}

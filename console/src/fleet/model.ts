// The fleet as people see it: a tree of zones whose leaves are regions with machines.

import { byName } from "../formats";
import type { Attributes, Down, Json, Row, ZoneAnswer } from "../answers";
import { displayName } from "./names";

export type State = "up" | "doubtful" | "down";
export type Counts = Readonly<Record<State, number>>;

export interface Machine {
  name: string;
  /** Its region. */
  zone: string;
  member?: string;
  state: State;
  /** Since when it is down. */
  since?: Date;
  /** Why it is not up, as the agent tells it. */
  reason?: string;
  /** Other machines of its region that do not hear it. */
  unheardBy: readonly string[];
  /** Seconds since the last news of it, if known. */
  age?: number;
  attributes: Attributes;
}

export interface Zone {
  /** Such as `/eu/paris`; `/` is the whole fleet. */
  path: string;
  /** The last part of its path. */
  name: string;
  isRegion: boolean;
  /** The number of machines, those that are down included. */
  total: number;
  counts: Counts;
  /** Whether failures in it are known. Older agents do not report them. */
  isTold: boolean;
  /** Machines with an alarm. */
  alarms: number;
  /** Load of all its cores: 1 is busy. */
  load?: number;
  cpus?: number;
  /** Bytes. */
  memory?: number;
  /** The share of memory in use. */
  memoryUsed?: number;
  /** The zones below it, as far as they are loaded. */
  zones: readonly Zone[];
  /** Its machines, if it is a region and they are loaded. */
  machines: readonly Machine[];
}

export function number(value: Json | undefined): number | undefined {
  return typeof value === "number" && Number.isFinite(value) ? value : undefined;
}

export function text(value: Json | undefined): string | undefined {
  return typeof value === "string" && value !== "" ? value : undefined;
}

/** The path of a zone's child. */
export function below(zone: string, name: string): string {
  return `${zone === "/" ? "" : zone}/${name}`;
}

export function isWithin(path: string, zone: string): boolean {
  return zone === "/" || path === zone || path.startsWith(`${zone}/`);
}

/** A machine's load: 1 if all its cores are busy. */
export function loadOf({ attributes }: { attributes: Attributes }): number | undefined {
  const [load, cpus] = [number(attributes.load), number(attributes.cpus)];
  return load !== undefined && cpus ? load / cpus : undefined;
}

/** The version that a machine's agent runs. */
export function versionOf({ attributes }: { attributes: Attributes }): string | undefined {
  return text(attributes.agent)?.replace(/^spinglass /, "");
}

/**
 * A running machine, from its row. The names in `unheard` are of machines that it does not hear.
 */
export function machine(zone: string, attributes: Attributes, row?: Row): Machine {
  const name = row?.name ?? text(attributes.id) ?? "";
  return {
    name,
    zone,
    state: "up",
    unheardBy: [],
    attributes,
    ...(row?.member !== undefined && { member: row.member }),
    ...(row && { age: row.age }),
  };
}

export function downMachine({ name, zone, member, since, reason, attributes }: Down): Machine {
  return {
    name,
    zone,
    member,
    state: "down",
    since: new Date(since),
    reason,
    unheardBy: [],
    attributes,
  };
}

/**
 * As many machines must not hear another one for it to be doubtful. One alone may itself be deaf.
 */
const WITNESSES = 2;

/**
 * Marks the doubtful among the running machines of one region. If these are only a part of them,
 * doubtful ones that are missing are added, of which only the name is known.
 */
export function withDoubts(machines: readonly Machine[], isWhole = true): Machine[] {
  const witnesses = new Map<string, string[]>();
  for (const { name, attributes } of machines) {
    if (!Array.isArray(attributes.unheard)) continue;
    for (const other of attributes.unheard) {
      if (typeof other === "string") witnesses.set(other, [...(witnesses.get(other) ?? []), name]);
    }
  }
  const needed = isWhole ? Math.min(WITNESSES, Math.max(1, machines.length - 1)) : WITNESSES;
  const marked = machines.map((it): Machine => {
    const unheardBy = witnesses.get(it.name) ?? [];
    return { ...it, unheardBy, state: unheardBy.length >= needed ? "doubtful" : it.state };
  });
  const zone = machines[0]?.zone;
  if (isWhole || zone === undefined) return marked;
  const names = new Set(machines.map((it) => it.name));
  const missing = [...witnesses].filter(([name, by]) => !names.has(name) && by.length >= needed);
  return [
    ...marked,
    ...missing.map(([name, unheardBy]): Machine => ({
      name,
      zone,
      state: "doubtful",
      unheardBy,
      attributes: {},
    })),
  ];
}

/** Those that need a person first. */
const RANK: Counts = { down: 0, doubtful: 1, up: 2 };

export function byState(a: Machine, b: Machine): number {
  return (
    RANK[a.state] - RANK[b.state]
    || byName(a.zone, b.zone)
    || byName(displayName(a), displayName(b))
  );
}

/** All answers from which the tree is built. */
export interface Known {
  /** Zones by their path, the root included. */
  zones: ReadonlyMap<string, ZoneAnswer>;
  /** Failed machines of the agent's own region. */
  down: readonly Down[];
  /** Rows of running machines anywhere, with at least `id` and `zone`. */
  hosts: readonly Attributes[];
  /** The agent's own region. */
  region: string;
}

/** Builds the tree below the root. */
export function tree(known: Known): Zone {
  const hosts = new Map<string, Machine[]>();
  for (const attributes of known.hosts) {
    const zone = text(attributes.zone);
    if (zone === undefined) continue;
    const there = hosts.get(zone);
    if (there) there.push(machine(zone, attributes));
    else hosts.set(zone, [machine(zone, attributes)]);
  }
  return zoneAt("/", known.zones.get("/")?.summary ?? {}, known, hosts);
}

function zoneAt(
  path: string,
  summary: Attributes,
  known: Known,
  hosts: ReadonlyMap<string, Machine[]>,
): Zone {
  const answer = known.zones.get(path);
  const isRegion = answer?.region ?? (number(summary.depth) ?? 1) <= 1;
  const zones = isRegion
    ? []
    : (answer?.rows ?? []).map((row) =>
        zoneAt(below(path, row.name), row.attributes, known, hosts),
      );
  const failed = path === known.region ? known.down.map(downMachine) : [];
  // Both lists come from requests of their own: a machine that has just failed may be in both.
  const isGone = (row: Row): boolean => failed.some((it) => it.member === row.member);
  const running = !isRegion
    ? []
    : answer
      ? answer.rows.filter((row) => !isGone(row)).map((row) => machine(path, row.attributes, row))
      : (hosts.get(path) ?? []);
  const told = number(summary.nmembers);
  const isWhole = answer?.whole ?? running.length >= (told ?? 0);
  const machines = [...withDoubts(running, isWhole), ...failed].sort(byState);
  const facts = {
    path,
    isRegion,
    zones,
    machines,
    name: path.slice(path.lastIndexOf("/") + 1),
    ...figures(summary),
  };
  // Zones below know more than their sum in the table: which machines are doubtful.
  if (zones.length) {
    const sum = (of: (zone: Zone) => number): number =>
      zones.reduce((all, zone) => all + of(zone), 0);
    const counts = {
      up: sum((it) => it.counts.up),
      doubtful: sum((it) => it.counts.doubtful),
      down: sum((it) => it.counts.down),
    };
    return {
      ...facts,
      counts,
      total: sum((it) => it.total),
      alarms: sum((it) => it.alarms),
      isTold: zones.every((it) => it.isTold),
    };
  }
  const doubtful = machines.filter((it) => it.state === "doubtful").length;
  const down = path === known.region ? failed.length : (number(summary.fleet_down) ?? 0);
  const present = answer?.whole ? running.length : (told ?? running.length);
  const up = Math.max(0, present - doubtful);
  return {
    ...facts,
    counts: { up, doubtful, down },
    total: up + doubtful + down,
    alarms: number(summary.fleet_alarms) ?? 0,
    isTold: path === known.region || number(summary.fleet_down) !== undefined,
  };
}

/** Load and memory of a zone, where the summary function `fleet` is installed. */
function figures(summary: Attributes): Pick<Zone, "load" | "cpus" | "memory" | "memoryUsed"> {
  const [load, cpus] = [number(summary.fleet_load), number(summary.fleet_cpus)];
  const memory = number(summary.fleet_memory);
  const memoryUsed = number(summary.fleet_memory_used);
  return {
    ...(load !== undefined && cpus && { load: load / cpus }),
    ...(cpus !== undefined && { cpus }),
    ...(memory !== undefined && { memory }),
    ...(memoryUsed !== undefined && { memoryUsed }),
  };
}

/** The zone at a path, if the tree has it. */
export function find(zone: Zone, path: string): Zone | undefined {
  if (zone.path === path) return zone;
  const next = zone.zones.find((it) => isWithin(path, it.path));
  return next && find(next, path);
}

/** All regions below a zone, or itself. */
export function regionsOf(zone: Zone): Zone[] {
  return zone.zones.length ? zone.zones.flatMap(regionsOf) : [zone];
}

/** All machines below a zone that are loaded. */
export function machinesOf(zone: Zone): Machine[] {
  return regionsOf(zone).flatMap((region) => region.machines);
}

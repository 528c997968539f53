// How the fleet is, in sentences.

import type { Agent, Alarm, HistoryEvent } from "../answers";
import { to, toMachine, toZone } from "../router";
import { firstCode, list, sentence, type Piece, type Text, withCode } from "../text";
import { clock, count, several } from "../units";
import {
  below,
  byState,
  machinesOf,
  regionsOf,
  type Machine,
  type State,
  type Zone,
} from "./model";
import { displayName } from "./names";

/** Kinds of marks. Each has its own shape. */
export type Kind = State | "well" | "alarm" | "joined" | "left" | "restarted";

/** Machines that failed at most this long one after the other probably have one cause. */
const TOGETHER_MS = 10_000;
/** Similar events at most this long one after the other are told in one sentence. */
const SIMILAR_MS = 60_000;

/** Tells in one sentence how the fleet is: the gravest that applies. */
export function verdict(fleet: Zone, alarms: number, now: Date): { kind: Kind; says: string } {
  const { total, counts, isTold } = fleet;
  const { down, doubtful } = counts;
  if (down > 0) {
    const failed = machinesOf(fleet).filter((it) => it.state === "down");
    const [only] = failed;
    const be = down === 1 ? "is" : "are";
    const subject = down === 1 && only ? displayName(only) : several(down, "machine");
    const times = failed.flatMap((it) => it.since?.getTime() ?? []);
    if (!times.length || failed.length < down)
      return { kind: "down", says: `${subject} ${be} down` };
    const [first, last] = [Math.min(...times), Math.max(...times)];
    const since =
      last - first <= SIMILAR_MS
        ? ` since ${clock(new Date(first), now)}`
        : `, the last since ${clock(new Date(last), now)}`;
    return { kind: "down", says: `${subject} ${be} down${since}` };
  }
  if (doubtful > 0)
    return {
      kind: "doubtful",
      says: `${several(doubtful, "machine")} ${doubtful === 1 ? "is" : "are"} doubtful`,
    };
  const up =
    total === 1 ? "1 machine is up" : `${isTold ? "all " : ""}${several(total, "machine")} are up`;
  if (alarms > 0) return { kind: "alarm", says: `${several(alarms, "alarm")}, ${up}` };
  return { kind: "well", says: up.charAt(0).toUpperCase() + up.slice(1) };
}

/** Something that a person should look at. */
export interface Concern {
  kind: Kind;
  title: Text;
  /** The cause, or what to do. */
  remedy?: Text;
  /** A command that may help. */
  command?: string;
  since?: Date;
  /** Where there is more about it, and what the link is called. */
  more?: { href: string; says: string };
}

export const machineLink = (it: { name: string; zone: string }): Piece => ({
  text: displayName(it),
  href: toMachine(it),
});
export const zoneLink = (path: string): Piece => ({ text: path, href: toZone(path) });

/** All concerns, the gravest first. */
export function concerns(
  fleet: Zone,
  alarms: readonly Alarm[],
  agent: Agent | undefined,
): Concern[] {
  const regions = regionsOf(fleet);
  return [
    ...alarms.filter((it) => it.severe).map((it) => ofAlarm(it, agent)),
    ...regions.flatMap(failures),
    ...regions.flatMap(doubts),
    ...alarms.filter((it) => !it.severe).map((it) => ofAlarm(it, agent)),
    ...regions.flatMap((region) => alarmsElsewhere(region, agent, alarms.length > 0)),
  ];
}

/** The show button's text and link for some machines of a region. */
function show(
  machines: readonly Machine[],
  zone: string,
  state: State,
): { href: string; says: string } {
  const [only] = machines;
  if (machines.length === 1 && only) return { href: toMachine(only), says: "Show" };
  return {
    href: to("machines", [], { zone, state }),
    says: machines.length === 2 ? "Show both" : "Show all",
  };
}

function failures(region: Zone): Concern[] {
  const failed = region.machines
    .filter((it) => it.state === "down")
    .sort((a, b) => (b.since?.getTime() ?? 0) - (a.since?.getTime() ?? 0));
  const groups: Machine[][] = [];
  for (const machine of failed) {
    const group = groups.at(-1);
    const next = group?.at(-1)?.since?.getTime() ?? Infinity;
    if (group && next - (machine.since?.getTime() ?? 0) <= TOGETHER_MS) group.push(machine);
    else groups.push([machine]);
  }
  const known = groups.map((group): Concern => {
    const [first, last] = [group.at(-1)?.since, group[0]?.since];
    const many = group.length > 1;
    const port = portOf(group[0]);
    const checks = `${many ? "Do they" : "Does it"} run? Does UDP port${port ? ` ${port}` : ""} get through?`;
    const seconds =
      first && last ? Math.max(1, Math.ceil((last.getTime() - first.getTime()) / 1000)) : 0;
    return {
      kind: "down",
      title: [
        ...list([...group].sort(byState).map(machineLink)),
        " in ",
        zoneLink(region.path),
        many ? " are down" : " is down",
      ],
      remedy: [
        many
          ? `They stopped within ${seconds}\u00a0s of each other. ${checks}`
          : `No machine hears it. ${checks}`,
      ],
      ...(last && { since: last }),
      more: show(group, region.path, "down"),
    };
  });
  const unnamed = region.counts.down - failed.length;
  if (unnamed <= 0) return known;
  return [
    ...known,
    {
      kind: "down",
      title: [
        `${several(unnamed, "machine")} in `,
        zoneLink(region.path),
        unnamed === 1 ? " is down" : " are down",
      ],
      remedy: [
        unnamed === 1
          ? "Its region's agents know which one."
          : "Their region's agents know which ones.",
      ],
      more: { href: toZone(region.path), says: "Show" },
    },
  ];
}

/** The port at which a machine's agent listens. */
export function portOf(machine: Machine | undefined): string | undefined {
  const contacts = machine?.attributes.contacts;
  const [first] = Array.isArray(contacts) ? contacts : [];
  return typeof first === "string" ? /:(\d+)$/.exec(first)?.[1] : undefined;
}

function doubts(region: Zone): Concern[] {
  return region.machines
    .filter((it) => it.state === "doubtful")
    .map((machine) => ({
      kind: "doubtful",
      title: [machineLink(machine), " in ", zoneLink(region.path), " is doubtful"],
      remedy: [sentence(witnesses(machine))],
      more: show([machine], region.path, "doubtful"),
    }));
}

/** `3 machines do not hear it`. */
export function witnesses({ unheardBy }: Machine): string {
  return `${several(unheardBy.length, "machine")} ${unheardBy.length === 1 ? "does" : "do"} not hear it`;
}

/** The first part of an alarm's text, without what follows from it. */
export function brief(says: string): string {
  return says.split(/, so |: /)[0] ?? says;
}

/** The concern behind an alarm of the agent that serves the page. */
export function ofAlarm(alarm: Alarm, agent: Agent | undefined): Concern {
  const remedy = withCode(sentence(alarm.advice));
  const command = firstCode(remedy);
  return {
    kind: "alarm",
    title: agent
      ? [machineLink({ name: agent.name, zone: agent.region }), `: ${brief(alarm.says)}`]
      : [sentence(brief(alarm.says)).replace(/\.$/, "")],
    remedy,
    since: new Date(alarm.since),
    ...(command !== undefined && { command }),
  };
}

/**
 * Alarms of other agents, of which only the number is known. The agent's own ones are told in full.
 */
function alarmsElsewhere(region: Zone, agent: Agent | undefined, hasOwn: boolean): Concern[] {
  const number = region.alarms - (hasOwn && region.path === agent?.region ? 1 : 0);
  if (number <= 0) return [];
  return [
    {
      kind: "alarm",
      title: [
        `${several(number, "machine")} in `,
        zoneLink(region.path),
        number === 1 ? " has an alarm" : " have alarms",
      ],
      remedy: [{ code: "spinglass doctor" }, " there shows the cause."],
      more: { href: toZone(region.path), says: "Show" },
    },
  ];
}

/** An entry of the log, as it is read. */
export interface Entry {
  at: Date;
  kind: Kind;
  title: Text;
  detail?: string;
  /** Where it happened. */
  zone: string;
}

/**
 * Turns events, the oldest first, into entries, the newest first. Similar ones of one time become
 * one entry.
 */
export function entries(events: readonly HistoryEvent[]): Entry[] {
  const groups: HistoryEvent[][] = [];
  const latest = new Map<string, HistoryEvent[]>();
  for (const event of events) {
    const like = [event.kind, event.zone, ONE_BY_ONE.has(event.kind) ? event.name : ""].join("\n");
    const group = latest.get(like);
    const last = group?.at(-1);
    if (group && last && Date.parse(event.at) - Date.parse(last.at) <= SIMILAR_MS) {
      group.push(event);
    } else {
      const begun = [event];
      latest.set(like, begun);
      groups.push(begun);
    }
  }
  return groups
    .flatMap((group) => entry(group) ?? [])
    .sort((a, b) => b.at.getTime() - a.at.getTime());
}

const ONE_BY_ONE: ReadonlySet<HistoryEvent["kind"]> = new Set([
  "alarm",
  "alarm_over",
  "equivocated",
  "false_summary",
  "grew",
  "shrank",
]);

function entry(group: readonly HistoryEvent[]): Entry | undefined {
  const [first] = group;
  const last = group.at(-1);
  if (!first || !last) return undefined;
  const { zone, name, kind } = last;
  // One machine may have several events.
  const machines = [...new Map(group.map((it) => [it.name, it])).values()];
  const many = machines.length > 1;
  const who: Text =
    machines.length > 3 ? [several(machines.length, "machine")] : list(machines.map(machineLink));
  const there: Text = [" in ", zoneLink(zone)];
  const details = new Set(group.map((it) => it.detail ?? ""));
  const detail =
    details.size === 1 && last.detail ? sentence(last.detail).replace(/\.$/, "") : undefined;
  const bare = (mark: Kind, title: Text, at = zone): Entry => ({
    at: new Date(last.at),
    kind: mark,
    title,
    zone: at,
  });
  const make = (mark: Kind, title: Text): Entry => ({
    ...bare(mark, title),
    ...(detail !== undefined && { detail }),
  });
  switch (kind) {
    case "failed":
      return make("down", [...who, ...there, " failed"]);
    case "doubtful":
      return make("doubtful", [...who, ...there, many ? " are doubtful" : " is doubtful"]);
    case "joined":
      return make("joined", [...who, " joined ", zoneLink(zone)]);
    case "left":
      return make("left", [...who, " left ", zoneLink(zone)]);
    case "restarted":
      return make("restarted", [...who, ...there, " restarted"]);
    case "equivocated":
      return make("alarm", [...who, ...there, " signed contradictions, and is ignored"]);
    case "false_summary":
      return make("alarm", [...who, " sent a false summary of ", zoneLink(zone)]);
    case "alarm":
      return bare("alarm", ["Alarm at ", ...who, `: ${brief(last.detail ?? "")}`]);
    case "alarm_over":
      return bare("up", ["No longer at ", ...who, `: ${brief(last.detail ?? "")}`]);
    case "grew":
    case "shrank": {
      const path = name.startsWith("/") ? name : below(zone, name);
      const number = group.reduce((sum, it) => sum + (Number(it.detail) || 0), 0);
      const machinesThere = `${count(number)} ${number === 1 ? "machine" : "machines"}`;
      if (kind === "grew")
        return bare("joined", [`${machinesThere} joined `, zoneLink(path)], path);
      return bare(
        "left",
        [`${machinesThere} ${number === 1 ? "is" : "are"} gone from `, zoneLink(path)],
        path,
      );
    }
  }
}

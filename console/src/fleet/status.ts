// Human-readable fleet status: the headline, issues and timeline entries.

import type { Agent, Alarm, HistoryEvent, Reason, Verdict } from "../api-types";
import { pageUrl, machineUrl, zoneUrl } from "../router";
import {
  firstCode,
  joinList,
  toSentence,
  type Segment,
  toPlainText,
  type Text,
  parseInlineCode,
} from "../text";
import { formatClock, formatCount, pluralise } from "../units";
import {
  childPath,
  byState,
  machinesOf,
  regionsOf,
  type Machine,
  type State,
  type Zone,
} from "./model";
import { displayName } from "./names";

/** The kinds of status icon. */
export type StatusKind = State | "well" | "alarm" | "joined" | "left" | "restarted";

/** Failures at most this far apart probably share a cause. */
const CORRELATION_WINDOW_MS = 10_000;
/** Similar events at most this far apart are grouped. */
const GROUPING_WINDOW_MS = 60_000;

export const VERDICT_ICONS: Readonly<Record<Verdict["status"], StatusKind>> = {
  ok: "well",
  degraded: "doubtful",
  failing: "down",
};

/** Describes the state of the machines in one sentence. */
export function machinesHeadline(fleet: Zone, now: Date): string {
  const { total, counts, reportsFailures } = fleet;
  const { down, doubtful } = counts;
  const lost = regionsOf(fleet).filter((zone) => zone.isLost);
  // From here, a dead site and a dead link look the same.
  if (lost.length) return `Contact with ${toPlainText(joinList(lost.map(siteName)))} is lost`;
  if (down > 0) {
    const failed = machinesOf(fleet).filter((machine) => machine.state === "down");
    const [only] = failed;
    const verb = down === 1 ? "is" : "are";
    const subject = down === 1 && only ? displayName(only) : pluralise(down, "machine");
    const times = failed.flatMap((machine) => machine.since?.getTime() ?? []);
    if (!times.length || failed.length < down) return `${subject} ${verb} down`;
    const [first, last] = [Math.min(...times), Math.max(...times)];
    const since =
      last - first <= GROUPING_WINDOW_MS
        ? ` since ${formatClock(new Date(first), now)}`
        : `, the last since ${formatClock(new Date(last), now)}`;
    return `${subject} ${verb} down${since}`;
  }
  if (doubtful > 0) return `${pluralise(doubtful, "machine is", "machines are")} suspect`;
  if (total === 1) return "1 machine is up";
  return `${reportsFailures ? "All " : ""}${pluralise(total, "machine")} are up`;
}

function siteName({ path, machines: [only] }: Zone): string {
  return only ? `${displayName(only)} in ${path}` : path;
}

/** A reason of the verdict as a heading. Those about members may begin with a machine's name. */
export function reasonHeading({ subject, text }: Reason): string {
  return subject === "members" && text.endsWith(" down") ? text : toHeading(text);
}

/** Whether a reason is the store's state, or one of its alarms. */
export function isAboutStore({ subject, name }: Reason): boolean {
  return subject === "store" || (subject === "alarm" && /^store(_|$)/.test(name ?? ""));
}

/** A problem that needs an operator's attention. */
export interface Issue {
  kind: StatusKind;
  title: Text;
  /** The cause, or what to do. */
  remedy?: Text;
  /** A command that may help. */
  command?: string;
  since?: Date;
  /** A link to details. */
  link?: { href: string; label: string };
}

export const machineLink = (machine: { name: string; zone: string }): Segment => ({
  text: displayName(machine),
  href: machineUrl(machine),
});
export const zoneLink = (path: string): Segment => ({ text: path, href: zoneUrl(path) });

/** All issues, most severe first. */
export function listIssues(
  fleet: Zone,
  alarms: readonly Alarm[],
  agent: Agent | undefined,
  reasons: readonly Reason[] = [],
): Issue[] {
  const regions = regionsOf(fleet);
  const isRepeated = (alarmKind: string | null): boolean =>
    alarmKind === "store" && reasons.some(({ subject }) => subject === "store");
  const own = alarms.filter((alarm) => !isRepeated(alarm.kind));
  // An alarm describes the lost zones.
  const failures = regions.filter((region) => !region.isLost).flatMap(failureIssues);
  const details = [
    ...own.filter((alarm) => alarm.severe).map((alarm) => alarmIssue(alarm, agent)),
    ...failures,
    ...regions.flatMap(doubtfulIssues),
    ...own.filter((alarm) => !alarm.severe).map((alarm) => alarmIssue(alarm, agent)),
    ...regions.flatMap((region) => remoteAlarmIssues(region, agent, alarms.length > 0)),
  ];
  // A reason is left out only if a detail says the same.
  const hasDetail = ({ subject, name, text }: Reason): boolean => {
    if (subject === "alarm") return isRepeated(name) || own.some((alarm) => alarm.kind === name);
    if (subject !== "members") return false;
    return text.includes("down") ? failures.length > 0 : fleet.alarms > 0;
  };
  const others = reasons.filter((reason) => !hasDetail(reason));
  return [...others.map(reasonIssue), ...details];
}

export function reasonIssue(reason: Reason): Issue {
  const { status, subject, name, advice } = reason;
  const service = pageUrl("services", [name ?? ""], { zone: "/" });
  return {
    kind: VERDICT_ICONS[status],
    title: [reasonHeading(reason)],
    remedy: parseInlineCode(toSentence(advice)),
    ...((subject === "store" || subject === "services") && {
      link: { href: subject === "store" ? pageUrl("store") : service, label: "Show" },
    }),
  };
}

export const toHeading = (text: string): string => toSentence(text).replace(/\.$/, "");

/** The show button's text and link for some machines of a region. */
function showLink(
  machines: readonly Machine[],
  zone: string,
  state: State,
): { href: string; label: string } {
  const [only] = machines;
  if (machines.length === 1 && only) return { href: machineUrl(only), label: "Show" };
  return {
    href: pageUrl("machines", [], { zone, state }),
    label: machines.length === 2 ? "Show both" : "Show all",
  };
}

function failureIssues(region: Zone): Issue[] {
  const failed = region.machines
    .filter((machine) => machine.state === "down")
    .sort((a, b) => (b.since?.getTime() ?? 0) - (a.since?.getTime() ?? 0));
  const groups: Machine[][] = [];
  for (const machine of failed) {
    const group = groups.at(-1);
    const next = group?.at(-1)?.since?.getTime() ?? Infinity;
    if (group && next - (machine.since?.getTime() ?? 0) <= CORRELATION_WINDOW_MS)
      group.push(machine);
    else groups.push([machine]);
  }
  const named = groups.map((group): Issue => {
    const [first, last] = [group.at(-1)?.since, group[0]?.since];
    const isPlural = group.length > 1;
    const port = portOf(group[0]);
    const checks = `Check that ${isPlural ? "they run" : "it runs"}, and that UDP${port ? ` port ${port}` : ""} is open.`;
    const seconds =
      first && last ? Math.max(1, Math.ceil((last.getTime() - first.getTime()) / 1000)) : 0;
    return {
      kind: "down",
      title: [
        ...joinList([...group].sort(byState).map(machineLink)),
        " in ",
        zoneLink(region.path),
        isPlural ? " are down" : " is down",
      ],
      remedy: [
        isPlural
          ? `They stopped within ${seconds}\u00a0s of each other. ${checks}`
          : `It does not respond. ${checks}`,
        ` If ${isPlural ? "they are" : "it is"} gone for good, run `,
        { code: `spinglass members --forget ${region.path}` },
        ".",
      ],
      ...(last && { since: last }),
      link: showLink(group, region.path, "down"),
    };
  });
  const unnamed = region.counts.down - failed.length;
  if (unnamed <= 0) return named;
  return [
    ...named,
    {
      kind: "down",
      title: [
        `${pluralise(unnamed, "machine")} in `,
        zoneLink(region.path),
        unnamed === 1 ? " is down" : " are down",
      ],
      remedy: [
        unnamed === 1
          ? "Its region's agents know which one."
          : "Their region's agents know which ones.",
      ],
      link: { href: zoneUrl(region.path), label: "Show" },
    },
  ];
}

/** The port at which a machine's agent listens. */
export function portOf(machine: Machine | undefined): string | undefined {
  const contacts = machine?.attributes.contacts;
  const [first] = Array.isArray(contacts) ? contacts : [];
  return typeof first === "string" ? /:(\d+)$/.exec(first)?.[1] : undefined;
}

function doubtfulIssues(region: Zone): Issue[] {
  return region.machines
    .filter((machine) => machine.state === "doubtful")
    .map((machine) => ({
      kind: "doubtful",
      title: [machineLink(machine), " in ", zoneLink(region.path), " is suspect"],
      remedy: [toSentence(describeSuspicion(machine))],
      link: showLink([machine], region.path, "doubtful"),
    }));
}

export function describeSuspicion({ suspectedBy }: Machine): string {
  return `${pluralise(suspectedBy.length, "machine")} ${suspectedBy.length === 1 ? "does" : "do"} not receive from it`;
}

/** The first clause of an alarm's message, without the consequences. */
export function alarmTitle(message: string): string {
  return message.split(/, so |: /)[0] ?? message;
}

/** Converts an alarm of the local agent to an issue. */
export function alarmIssue(alarm: Alarm, agent: Agent | undefined): Issue {
  const remedy = parseInlineCode(toSentence(alarm.advice));
  const command = firstCode(remedy);
  return {
    kind: "alarm",
    title: agent
      ? [machineLink({ name: agent.name, zone: agent.region }), `: ${alarm.says}`]
      : [toHeading(alarm.says)],
    remedy,
    since: new Date(alarm.since),
    ...(command !== undefined && { command }),
  };
}

/** Alarms of other agents, known only by count. The local agent's are listed separately. */
function remoteAlarmIssues(region: Zone, agent: Agent | undefined, hasOwn: boolean): Issue[] {
  const total = region.alarms - (hasOwn && region.path === agent?.region ? 1 : 0);
  if (total <= 0) return [];
  return [
    {
      kind: "alarm",
      title: [
        `${pluralise(total, "machine")} in `,
        zoneLink(region.path),
        total === 1 ? " has an alarm" : " have alarms",
      ],
      remedy: [{ code: "spinglass doctor" }, " there shows the cause."],
      link: { href: zoneUrl(region.path), label: "Show" },
    },
  ];
}

/** A log entry, formatted for display. */
export interface TimelineEntry {
  at: Date;
  kind: StatusKind;
  title: Text;
  detail?: string;
  /** Where it happened. */
  zone: string;
}

/** Converts events (oldest first) to entries (newest first), grouping bursts of similar events. */
export function timelineEntries(events: readonly HistoryEvent[]): TimelineEntry[] {
  const groups: HistoryEvent[][] = [];
  const latest = new Map<string, HistoryEvent[]>();
  for (const event of events) {
    const groupKey = [
      event.kind,
      event.zone,
      GROUPED_BY_NAME.has(event.kind) ? event.name : "",
    ].join("\n");
    const group = latest.get(groupKey);
    const last = group?.at(-1);
    if (group && last && Date.parse(event.at) - Date.parse(last.at) <= GROUPING_WINDOW_MS) {
      group.push(event);
    } else {
      const newGroup = [event];
      latest.set(groupKey, newGroup);
      groups.push(newGroup);
    }
  }
  return groups
    .flatMap((group) => toEntry(group) ?? [])
    .sort((a, b) => b.at.getTime() - a.at.getTime());
}

const GROUPED_BY_NAME: ReadonlySet<HistoryEvent["kind"]> = new Set([
  "alarm",
  "alarm_over",
  "equivocated",
  "false_summary",
  "grew",
  "shrank",
]);

function toEntry(group: readonly HistoryEvent[]): TimelineEntry | undefined {
  const [first] = group;
  const last = group.at(-1);
  if (!first || !last) return undefined;
  const { zone, name, kind } = last;
  // One machine may have several events.
  const machines = [...new Map(group.map((event) => [event.name, event])).values()];
  const isPlural = machines.length > 1;
  const subject: Text =
    machines.length > 3
      ? [pluralise(machines.length, "machine")]
      : joinList(machines.map(machineLink));
  const inZone: Text = [" in ", zoneLink(zone)];
  const details = new Set(group.map((event) => event.detail ?? ""));
  const detail = details.size === 1 && last.detail ? toHeading(last.detail) : undefined;
  const baseEntry = (mark: StatusKind, title: Text, entryZone = zone): TimelineEntry => ({
    at: new Date(last.at),
    kind: mark,
    title,
    zone: entryZone,
  });
  const detailedEntry = (mark: StatusKind, title: Text): TimelineEntry => ({
    ...baseEntry(mark, title),
    ...(detail !== undefined && { detail }),
  });
  switch (kind) {
    case "failed":
      return detailedEntry("down", [...subject, ...inZone, " failed"]);
    case "doubtful":
      return detailedEntry("doubtful", [
        ...subject,
        ...inZone,
        isPlural ? " are suspect" : " is suspect",
      ]);
    case "joined":
      return detailedEntry("joined", [...subject, " joined ", zoneLink(zone)]);
    case "left":
      return detailedEntry("left", [...subject, " left ", zoneLink(zone)]);
    case "restarted":
      return detailedEntry("restarted", [...subject, ...inZone, " restarted"]);
    case "equivocated":
      return detailedEntry("alarm", [...subject, ...inZone, " equivocated, and is quarantined"]);
    case "false_summary":
      return detailedEntry("alarm", [...subject, " sent a false summary of ", zoneLink(zone)]);
    case "alarm":
      return baseEntry("alarm", ["Alarm at ", ...subject, `: ${last.detail ?? ""}`]);
    case "alarm_over":
      return baseEntry("up", [
        "Alarm cleared at ",
        ...subject,
        `: ${alarmTitle(last.detail ?? "")}`,
      ]);
    case "grew":
    case "shrank": {
      const path = name.startsWith("/") ? name : childPath(zone, name);
      const total = group.reduce((sum, event) => sum + (Number(event.detail) || 0), 0);
      const amount = `${formatCount(total)} ${total === 1 ? "machine" : "machines"}`;
      if (kind === "grew") return baseEntry("joined", [`${amount} joined `, zoneLink(path)], path);
      return baseEntry(
        "left",
        [`${amount} ${total === 1 ? "is" : "are"} gone from `, zoneLink(path)],
        path,
      );
    }
  }
}

// The events of one machine. Its name is left out, since the page's heading has it.

import type { HistoryEvent } from "../../api-types";
import { api } from "../../api";
import { Source } from "../../data";
import { alarmTitle, zoneLink, type TimelineEntry, type StatusKind } from "../../fleet/status";
import { toSentence, type Text } from "../../text";

/** Maximum number of cached events; matches the agent's limit. */
const EVENTS_MAX = 4096;
let cached: readonly HistoryEvent[] = [];

/** The agent's event log, fetched incrementally. */
export const log = new Source(
  async (signal): Promise<readonly HistoryEvent[]> => {
    const last = cached.at(-1)?.at;
    const { events } = await api.history(last === undefined ? undefined : new Date(last), signal);
    // Events with the latest timestamp are returned again.
    const retained = events.length
      ? cached.filter((event) => event.at < (events[0]?.at ?? ""))
      : cached;
    cached = [...retained, ...events].slice(-EVENTS_MAX);
    return cached;
  },
  { urgentEvents: ["history"] },
);

/** Events of a machine, the newest first. */
export function machineTimeline(
  { name, zone }: { name: string; zone: string },
  events: readonly HistoryEvent[],
): TimelineEntry[] {
  return events
    .filter((event) => event.name === name && event.zone === zone)
    .map((event): TimelineEntry => {
      const [kind, title] = describeEvent(event);
      const isAlarm = event.kind === "alarm" || event.kind === "alarm_over";
      const detail =
        isAlarm || !event.detail ? undefined : toSentence(event.detail).replace(/\.$/, "");
      return { at: new Date(event.at), kind, title, zone, ...(detail !== undefined && { detail }) };
    })
    .reverse();
}

function describeEvent({ kind, zone, detail = "" }: HistoryEvent): [StatusKind, Text] {
  switch (kind) {
    case "failed":
      return ["down", ["Went down"]];
    case "doubtful":
      return ["doubtful", ["Became suspect"]];
    case "joined":
    case "grew":
      return ["joined", ["Joined ", zoneLink(zone)]];
    case "left":
    case "shrank":
      return ["left", ["Left ", zoneLink(zone)]];
    case "restarted":
      return ["restarted", ["Restarted"]];
    case "equivocated":
      return ["alarm", ["Equivocated, and is quarantined"]];
    case "false_summary":
      return ["alarm", ["Sent a false summary of ", zoneLink(zone)]];
    case "alarm":
      return ["alarm", [`Alarm: ${alarmTitle(detail)}`]];
    case "alarm_over":
      return ["up", [`Alarm cleared: ${alarmTitle(detail)}`]];
  }
}

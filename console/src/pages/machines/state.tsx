// A machine's failure status and reachability.

import type { VNode } from "preact";
import { RichText } from "../../components/rich-text";
import { findZone, machinesOf, type Machine, type Zone } from "../../fleet/model";
import { machineLink, portOf, zoneLink } from "../../fleet/status";
import { now } from "../../now";
import { joinList, type Segment, type Text } from "../../text";
import { formatClock, formatCount, formatDateTime, formatDuration } from "../../units";

/** Failures at most this far apart probably share a cause. */
const CORRELATION_WINDOW_MS = 10_000;

interface Props {
  machine: Machine;
  fleet: Zone;
}

/** Shows why a machine is not up, since when, and what to check. */
export function StatusNotice({ machine, fleet }: Props): VNode | null {
  const { state, since, suspectedBy, zone } = machine;
  if (state === "up") return null;
  const port = portOf(machine);
  const portCheck = `${port === undefined ? "UDP" : `UDP port ${port}`} get through`;
  if (state === "doubtful")
    return (
      <div class="state doubtful">
        <p>
          <strong>Suspect.</strong> <RichText text={describeReporters(suspectedBy, zone)} />. Does{" "}
          {portCheck} between them?
        </p>
      </div>
    );
  const others = since ? correlatedFailures(machine, since, fleet) : [];
  return (
    <div class="state down">
      <p>
        <strong {...(since && { title: formatDateTime(since) })}>
          Down{since && ` since ${formatClock(since, now.value)}`}
        </strong>
        {since && `, for ${formatDuration((now.value.getTime() - since.getTime()) / 1000)}`}. It
        does not respond.
      </p>
      <p>
        {others.length > 0 && (
          <>
            <RichText text={joinList(others.map(machineLink))} /> failed at the same time.{" "}
          </>
        )}
        Does the machine run? Does {portCheck}?
      </p>
    </div>
  );
}

function correlatedFailures(machine: Machine, since: Date, fleet: Zone): Machine[] {
  const region = findZone(fleet, machine.zone);
  return (region ? machinesOf(region) : []).filter(
    (candidate) =>
      candidate.state === "down"
      && candidate.name !== machine.name
      && Math.abs((candidate.since?.getTime() ?? 0) - since.getTime()) <= CORRELATION_WINDOW_MS,
  );
}

function describeReporters(names: readonly string[], zone: string): Text {
  const links = names.map((name): Segment => machineLink({ name, zone }));
  return [
    ...joinList(links, 8),
    names.length === 1 ? " does not receive from it" : " do not receive from it",
  ];
}

/** Reachability between a running machine and its region, in both directions. */
export function Reachability({ machine, fleet }: Props): VNode {
  const { zone, state, suspectedBy, attributes } = machine;
  const region = findZone(fleet, zone);
  const others = region && region.total - region.counts.down - 1;
  const unreachable = Array.isArray(attributes.unheard)
    ? attributes.unheard.filter((item) => typeof item === "string")
    : [];
  const regionLink = zoneLink(zone);
  let summary: Text;
  if (suspectedBy.length && others !== undefined)
    summary = [
      `${formatCount(others - suspectedBy.length)} of ${formatCount(others)} others in `,
      regionLink,
      " receive from it",
    ];
  else if (others === 0) summary = ["No other machine runs in ", regionLink];
  else if (others === 1) summary = ["The other machine in ", regionLink, " receives from it"];
  else
    summary = [
      others === undefined ? "All others in " : `All ${formatCount(others)} others in `,
      regionLink,
      " receive from it",
    ];
  return (
    <div>
      <h3>Reachability</h3>
      <p>
        <RichText text={summary} />.{/* StatusNotice already lists them for a doubtful machine. */}
        {suspectedBy.length > 0 && state !== "doubtful" && (
          <>
            {" "}
            <RichText text={describeReporters(suspectedBy, zone)} />.
          </>
        )}
        {unreachable.length > 0 && (
          <>
            {" "}
            It receives nothing from{" "}
            <RichText
              text={joinList(
                unreachable.map((name) => machineLink({ name, zone })),
                8,
              )}
            />
            .
          </>
        )}
      </p>
    </div>
  );
}

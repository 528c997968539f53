// Why a machine is not up, and which others hear it.

import type { VNode } from "preact";
import { Says } from "../../components/says";
import { find, machinesOf, type Machine, type Zone } from "../../fleet/model";
import { machineLink, portOf, zoneLink } from "../../fleet/words";
import { now } from "../../now";
import { list, type Piece, type Text } from "../../text";
import { clock, count, fullTime, span } from "../../units";

/** Machines that failed at most this long one after the other probably have one cause. */
const TOGETHER_MS = 10_000;

interface Props {
  machine: Machine;
  fleet: Zone;
}

/** Says since when a machine is not up, and what to check. */
export function Condition({ machine, fleet }: Props): VNode | null {
  const { state, since, unheardBy, zone } = machine;
  if (state === "up") return null;
  const port = portOf(machine);
  const passes = `${port === undefined ? "UDP" : `UDP port ${port}`} get through`;
  if (state === "doubtful")
    return (
      <div class="state doubtful">
        <p>
          <strong>Doubtful.</strong> <Says text={deaf(unheardBy, zone)} />. Does {passes} between
          them?
        </p>
      </div>
    );
  const others = since ? failedWith(machine, since, fleet) : [];
  return (
    <div class="state down">
      <p>
        <strong {...(since && { title: fullTime(since) })}>
          Down{since && ` since ${clock(since, now.value)}`}
        </strong>
        {since && `, for ${span((now.value.getTime() - since.getTime()) / 1000)}`}. No machine hears
        it.
      </p>
      <p>
        {others.length > 0 && (
          <>
            <Says text={list(others.map(machineLink))} /> failed at the same time.{" "}
          </>
        )}
        Does the machine run? Does {passes}?
      </p>
    </div>
  );
}

function failedWith(machine: Machine, since: Date, fleet: Zone): Machine[] {
  const region = find(fleet, machine.zone);
  return (region ? machinesOf(region) : []).filter(
    (it) =>
      it.state === "down"
      && it.name !== machine.name
      && Math.abs((it.since?.getTime() ?? 0) - since.getTime()) <= TOGETHER_MS,
  );
}

/** `a and b do not hear it`. */
function deaf(names: readonly string[], zone: string): Text {
  const links = names.map((name): Piece => machineLink({ name, zone }));
  return [...list(links, 8), names.length === 1 ? " does not hear it" : " do not hear it"];
}

/** Which machines of its region hear a running one, and which it hears. */
export function Hearing({ machine, fleet }: Props): VNode {
  const { zone, state, unheardBy, attributes } = machine;
  const region = find(fleet, zone);
  const others = region && region.total - region.counts.down - 1;
  const unheard = Array.isArray(attributes.unheard)
    ? attributes.unheard.filter((it) => typeof it === "string")
    : [];
  const place = zoneLink(zone);
  let heard: Text;
  if (unheardBy.length && others !== undefined)
    heard = [
      `${count(others - unheardBy.length)} of ${count(others)} others in `,
      place,
      " hear it",
    ];
  else if (others === 0) heard = ["No other machine runs in ", place];
  else if (others === 1) heard = ["The other machine in ", place, " hears it"];
  else
    heard = [
      others === undefined ? "All others in " : `All ${count(others)} others in `,
      place,
      " hear it",
    ];
  return (
    <div>
      <h3>Reachability</h3>
      <p>
        <Says text={heard} />.{/* A doubtful machine's state names them already. */}
        {unheardBy.length > 0 && state !== "doubtful" && (
          <>
            {" "}
            <Says text={deaf(unheardBy, zone)} />.
          </>
        )}
        {unheard.length > 0 && (
          <>
            {" "}
            It does not hear{" "}
            <Says
              text={list(
                unheard.map((name) => machineLink({ name, zone })),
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

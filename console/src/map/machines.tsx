// A region from inside: a small card for each machine.

import { displayName } from "../fleet/names";
import { byName } from "../formats";
import type { VNode } from "preact";
import { byState, loadOf, type Machine, type Zone } from "../fleet/model";
import { moveFocus } from "../keys";
import { to, toMachine } from "../router";
import { clock, percent, several } from "../units";
import { StateMark } from "../components/mark";
import { Meter } from "../components/meter";
import "./machines.css";

/** More cards than this help nobody to find a machine: the table does. */
const CARDS_MAX = 300;

export function RegionMap({ zone }: { zone: Zone }): VNode {
  // If not all fit, those with troubles are shown for sure.
  const shown = [...zone.machines]
    .sort(byState)
    .slice(0, CARDS_MAX)
    .sort((a, b) => byName(displayName(a), displayName(b)));
  const rest = zone.total - shown.length;
  return (
    <div class="region-map" onKeyDown={(event) => moveFocus(event, "a")}>
      {shown.map((machine) => (
        <Cell key={machine.member ?? machine.name} machine={machine} />
      ))}
      {rest > 0 && (
        <a class="rest" href={to("machines", [], { zone: zone.path })}>
          {several(rest, "more machine")}
        </a>
      )}
    </div>
  );
}

function Cell({ machine }: { machine: Machine }): VNode {
  const { state, since } = machine;
  const name = displayName(machine);
  const load = loadOf(machine);
  return (
    <a class={state} href={toMachine(machine)} title={name}>
      <span>
        <StateMark kind={state} size={12} label={state} /> <b class="cut">{name}</b>
      </span>
      {state === "down" ? (
        <strong>{since ? `since ${clock(since)}` : "down"}</strong>
      ) : (
        load !== undefined && (
          <>
            <small>{percent(load)} load</small>
            <Meter value={load} />
          </>
        )
      )}
    </a>
  );
}

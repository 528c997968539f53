// The map of one region: a small card for each machine.

import { displayName } from "../fleet/names";
import { byName } from "../formats";
import type { VNode } from "preact";
import { byState, loadOf, type Machine, type Zone } from "../fleet/model";
import { moveFocus } from "../keyboard";
import { pageUrl, machineUrl } from "../router";
import { formatClock, formatPercent, pluralise } from "../units";
import { StatusIcon } from "../components/status-icon";
import { Meter } from "../components/meter";
import "./machines.css";

/** Beyond this many cards, the table is the better way to find a machine. */
const CARDS_MAX = 300;

export function RegionMap({ zone }: { zone: Zone }): VNode {
  // Unhealthy machines take priority if not all fit.
  const visible = [...zone.machines]
    .sort(byState)
    .slice(0, CARDS_MAX)
    .sort((a, b) => byName(displayName(a), displayName(b)));
  const rest = zone.total - visible.length;
  return (
    <div class="region-map" onKeyDown={(event) => moveFocus(event, "a")}>
      {visible.map((machine) => (
        <Cell key={machine.member ?? machine.name} machine={machine} />
      ))}
      {rest > 0 && (
        <a class="rest" href={pageUrl("machines", [], { zone: zone.path })}>
          {pluralise(rest, "more machine")}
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
    <a class={state} href={machineUrl(machine)} title={name}>
      <span>
        <StatusIcon kind={state} size={12} label={state} />{" "}
        <b class="cut" title={name}>
          {name}
        </b>
      </span>
      {state === "down" ? (
        <strong>{since ? `since ${formatClock(since)}` : "down"}</strong>
      ) : (
        load !== undefined && (
          <>
            <small>{formatPercent(load)} load</small>
            <Meter value={load} />
          </>
        )
      )}
    </a>
  );
}

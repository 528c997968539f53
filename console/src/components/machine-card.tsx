// One machine at a glance, for small fleets.

import type { VNode } from "preact";
import { loadOf, type Machine } from "../fleet/model";
import { asNumber } from "../values";
import { displayName } from "../fleet/names";
import { machineUrl } from "../router";
import { formatClock, formatUsage, formatPercent, pluralise } from "../units";
import { StatusIcon } from "./status-icon";
import { Meter } from "./meter";
import "./machine-card.css";

export function MachineCard({ machine }: { machine: Machine }): VNode {
  const { zone, state, since, attributes } = machine;
  const load = loadOf(machine);
  const [cpus, memory, used] = [
    asNumber(attributes.cpus),
    asNumber(attributes.memory),
    asNumber(attributes.memory_used),
  ];
  return (
    <a class={`panel machine-card ${state}`} href={machineUrl(machine)}>
      <p>
        <StatusIcon kind={state} label={state} /> <b>{displayName(machine)}</b>
        <span>{zone}</span>
      </p>
      {state === "down" ? (
        <p class="since">Down{since && ` since ${formatClock(since)}`}</p>
      ) : (
        <dl>
          {load !== undefined && cpus !== undefined && (
            <div>
              <dt>Load</dt>
              <dd>
                {formatPercent(load)} of {pluralise(cpus, "core")}
              </dd>
              <Meter value={load} />
            </div>
          )}
          {memory !== undefined && used !== undefined && (
            <div>
              <dt>Memory</dt>
              <dd>{formatUsage(used * memory, memory)}</dd>
              <Meter value={used} />
            </div>
          )}
        </dl>
      )}
    </a>
  );
}

// One machine at a glance, for small fleets.

import type { VNode } from "preact";
import { loadOf, number, type Machine } from "../fleet/model";
import { displayName } from "../fleet/names";
import { toMachine } from "../router";
import { clock, part, percent, several } from "../units";
import { StateMark } from "./mark";
import { Meter } from "./meter";
import "./machine-card.css";

export function MachineCard({ machine }: { machine: Machine }): VNode {
  const { zone, state, since, attributes } = machine;
  const load = loadOf(machine);
  const [cpus, memory, used] = [
    number(attributes.cpus),
    number(attributes.memory),
    number(attributes.memory_used),
  ];
  return (
    <a class={`panel machine-card ${state}`} href={toMachine(machine)}>
      <p>
        <StateMark kind={state} label={state} /> <b class="cut">{displayName(machine)}</b>
        <span>{zone}</span>
      </p>
      {state === "down" ? (
        <p class="since">Down{since && ` since ${clock(since)}`}</p>
      ) : (
        <dl>
          {load !== undefined && cpus !== undefined && (
            <div>
              <dt>Load</dt>
              <dd>
                {percent(load)} of {several(cpus, "core")}
              </dd>
              <Meter value={load} />
            </div>
          )}
          {memory !== undefined && used !== undefined && (
            <div>
              <dt>Memory</dt>
              <dd>{part(used * memory, memory)}</dd>
              <Meter value={used} />
            </div>
          )}
        </dl>
      )}
    </a>
  );
}

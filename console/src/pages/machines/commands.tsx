// Commands about a machine, to copy.

import type { VNode } from "preact";
import { Command, shellQuote } from "../../components/command";
import type { Machine } from "../../fleet/model";
import { displayName } from "../../fleet/names";
import { attributeRows } from "./attributes";

export function Commands({ machine }: { machine: Machine }): VNode {
  const { name, zone, state, attributes } = machine;
  const [first] = attributeRows(attributes);
  const attribute = first?.name ?? "load";
  return (
    <div class="commands">
      <h3>Commands</h3>
      {state === "down" ? (
        <>
          <p class="second">On {displayName(machine)}, to see why it is down:</p>
          <Command text="systemctl status spinglass" />
          <Command text="journalctl -u spinglass -n 50" />
        </>
      ) : (
        <>
          <Command
            text={`spinglass table get ${attribute} --zone ${zone} --of ${shellQuote(name)}`}
          />
          <p class="second">On {displayName(machine)} itself:</p>
          <Command text="spinglass doctor" />
          <Command text="spinglass table set role spare" />
        </>
      )}
    </div>
  );
}

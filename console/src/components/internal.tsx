// The switch for names that begin with `&`. Its state is the address's parameter `internal`.

import type { VNode } from "preact";
import { change, route } from "../router";
import "./internal.css";

export const showsInternal = (): boolean => route.value.parameters.internal === "true";

export function InternalSwitch(): VNode {
  return (
    <span class="internal-switch">
      <label>
        <input
          type="checkbox"
          checked={showsInternal()}
          onChange={(event) =>
            change({ internal: event.currentTarget.checked ? "true" : undefined })
          }
        />
        Show internal
      </label>
    </span>
  );
}

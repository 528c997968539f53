// Toggles internal names (those starting with `&`) through the URL parameter `internal`.

import type { VNode } from "preact";
import { setParameters, route } from "../router";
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
            setParameters({ internal: event.currentTarget.checked ? "true" : undefined })
          }
        />
        Show internal
      </label>
    </span>
  );
}

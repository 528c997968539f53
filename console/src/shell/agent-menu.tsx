// The agent that serves the page, and settings of the page.

import type { VNode } from "preact";
import { Choice } from "../components/choice";
import { StateMark } from "../components/mark";
import { useData } from "../data";
import { agentName, displayName } from "../fleet/names";
import { agent } from "../fleet/sources";
import { connection } from "../live";
import { setTheme, theme } from "../theme";
import { toMachine, toZone } from "../router";

export function AgentMenu(): VNode {
  const { value: told } = useData(agent);
  const isLost = connection.value.is === "lost";
  const name = agentName(told) ?? "the agent";
  return (
    <div class="agent">
      <button type="button" popovertarget="agent">
        <StateMark kind={isLost ? "doubtful" : "up"} size={12} />
        {isLost ? (
          <span>
            {name} <span class="words">does not answer</span>
          </span>
        ) : (
          <span>
            <span class="words">Live from</span> {agentName(told)}
          </span>
        )}
      </button>
      <div id="agent" popover="auto" class="menu">
        {told && (
          <dl>
            <div>
              <dt>Agent</dt>
              <dd>
                <a href={toMachine({ name: told.name, zone: told.region })}>{displayName(told)}</a>
              </dd>
            </div>
            <div>
              <dt>Region</dt>
              <dd>
                <a href={toZone(told.region)}>{told.region}</a>
              </dd>
            </div>
            <div>
              <dt>Address</dt>
              <dd>{told.address}</dd>
            </div>
            <div>
              <dt>Version</dt>
              <dd>{told.version}</dd>
            </div>
            <div>
              <dt>Changes</dt>
              <dd>{told.open ? "need no token" : "need the token"}</dd>
            </div>
          </dl>
        )}
        <Choice
          title="Theme"
          value={theme.value}
          onChange={setTheme}
          options={[
            { value: "system", label: "System" },
            { value: "light", label: "Light" },
            { value: "dark", label: "Dark" },
          ]}
        />
        <p class="second">
          Press <kbd>?</kbd> for all keys. Programs use the <a href="openapi.json">same API</a>.
        </p>
      </div>
    </div>
  );
}

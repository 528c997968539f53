// The agent that serves the page, and settings of the page.

import type { VNode } from "preact";
import { SegmentedControl } from "../components/segmented-control";
import { StatusIcon } from "../components/status-icon";
import { useData } from "../data";
import { agentName, displayName } from "../fleet/names";
import { agent } from "../fleet/sources";
import { connection } from "../live";
import { setTheme, theme } from "../theme";
import { machineUrl, zoneUrl } from "../router";

export function AgentMenu(): VNode {
  const { value: agentInfo } = useData(agent);
  const isDisconnected = connection.value.status === "lost";
  const name = agentName(agentInfo) ?? "the agent";
  return (
    <div class="agent">
      <button type="button" popovertarget="agent">
        <StatusIcon kind={isDisconnected ? "doubtful" : "up"} size={12} />
        {isDisconnected ? (
          <span class="cut">
            {name} <span class="words">does not answer</span>
          </span>
        ) : (
          <span class="cut">
            <span class="words">Live from</span> {agentName(agentInfo)}
          </span>
        )}
      </button>
      <div id="agent" popover="auto" class="menu">
        {agentInfo && (
          <dl>
            <div>
              <dt>Agent</dt>
              <dd>
                <a href={machineUrl({ name: agentInfo.name, zone: agentInfo.region })}>
                  {displayName(agentInfo)}
                </a>
              </dd>
            </div>
            <div>
              <dt>Region</dt>
              <dd>
                <a href={zoneUrl(agentInfo.region)}>{agentInfo.region}</a>
              </dd>
            </div>
            <div>
              <dt>Address</dt>
              <dd>{agentInfo.address}</dd>
            </div>
            <div>
              <dt>Version</dt>
              <dd>{agentInfo.version}</dd>
            </div>
            <div>
              <dt>Changes</dt>
              <dd>{agentInfo.open ? "need no token" : "need the token"}</dd>
            </div>
          </dl>
        )}
        <SegmentedControl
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

// Bars above the content: the severest alarm, or an agent that does not answer.

import type { VNode } from "preact";
import { Command } from "../components/command";
import { StateMark } from "../components/mark";
import { Says } from "../components/says";
import { useData } from "../data";
import { agentName } from "../fleet/names";
import { agent, alarms } from "../fleet/sources";
import { ofAlarm } from "../fleet/words";
import { connection } from "../live";
import { to } from "../router";
import { clock } from "../units";

export function AlarmBar(): VNode | null {
  const { value: all = [] } = useData(alarms);
  const { value: told } = useData(agent);
  const worst = all.find((it) => it.severe) ?? all[0];
  if (!worst) return null;
  const { title, remedy } = ofAlarm(worst, told);
  return (
    <p class={`bar ${worst.severe ? "severe" : ""}`} role="status">
      <StateMark kind="alarm" label="Alarm" />
      <span class="grow cut">
        <b>
          <Says text={title} />.
        </b>{" "}
        {remedy && (
          <span>
            <Says text={remedy} />
          </span>
        )}
      </span>
      {all.length > 1 && <span>and {all.length - 1} more</span>}
      <a href={to("health")}>Details</a>
    </p>
  );
}

export function LostBar(): VNode | null {
  const { value: told } = useData(agent);
  const state = connection.value;
  if (state.is !== "lost") return null;
  const since = clock(state.since);
  return (
    <div class="bar severe" role="alert">
      <StateMark kind="down" />
      <p class="grow">
        <b>
          {agentName(told) ?? "The agent"} does not answer since {since}.
        </b>{" "}
        This page shows data from then. Does the agent run?
      </p>
      <Command text="systemctl status spinglass" />
    </div>
  );
}

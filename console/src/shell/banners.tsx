// Banners for the most severe alarm, a lost site and a lost connection.

import type { VNode } from "preact";
import { Command } from "../components/command";
import { StatusIcon } from "../components/status-icon";
import { RichText } from "../components/rich-text";
import { useData } from "../data";
import { agentName } from "../fleet/names";
import { agent, alarms } from "../fleet/sources";
import { alarmIssue, alarmTitle, toHeading } from "../fleet/status";
import { connection } from "../live";
import { pageUrl } from "../router";
import { formatClock } from "../units";

export function AlarmBanner(): VNode | null {
  const all = useData(alarms).value?.filter((alarm) => alarm.kind !== "zone_lost") ?? [];
  const { value: agentInfo } = useData(agent);
  const worst = all.find((alarm) => alarm.severe) ?? all[0];
  if (!worst) return null;
  const { title, remedy } = alarmIssue(worst, agentInfo);
  return (
    <p class={`bar ${worst.severe ? "severe" : ""}`} role="status">
      <StatusIcon kind="alarm" label="Alarm" />
      <span class="grow cut">
        <b>
          <RichText text={title} />.
        </b>{" "}
        {remedy && (
          <span>
            <RichText text={remedy} />
          </span>
        )}
      </span>
      {all.length > 1 && <span>and {all.length - 1} more</span>}
      <a href={pageUrl("health")}>Details</a>
    </p>
  );
}

export function LostSiteBanner(): VNode | null {
  const lost = useData(alarms).value?.find((alarm) => alarm.kind === "zone_lost");
  if (!lost) return null;
  return (
    <p class="bar" role="status">
      <StatusIcon kind="alarm" label="Alarm" />
      <span class="grow">
        <b>{toHeading(alarmTitle(lost.says))}.</b> What runs there is missing from this page.
      </span>
      <a href={pageUrl("health")}>Details</a>
    </p>
  );
}

export function DisconnectedBanner(): VNode | null {
  const { value: agentInfo } = useData(agent);
  const state = connection.value;
  if (state.status !== "lost") return null;
  const since = formatClock(state.since);
  return (
    <div class="bar severe" role="alert">
      <StatusIcon kind="down" />
      <p class="grow">
        <b>
          {agentName(agentInfo) ?? "The agent"} has not responded since {since}.
        </b>{" "}
        This page shows data from then. Check that the agent runs.
      </p>
      <Command text="systemctl status spinglass" />
    </div>
  );
}

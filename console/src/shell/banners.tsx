// Banners for the verdict, a lost site and a lost connection.

import type { VNode } from "preact";
import type { Reason } from "../api-types";
import { Command } from "../components/command";
import { StatusIcon } from "../components/status-icon";
import { useData } from "../data";
import { agentName } from "../fleet/names";
import { agent, verdict } from "../fleet/sources";
import { VERDICT_ICONS, reasonHeading, toHeading } from "../fleet/status";
import { connection } from "../live";
import { pageUrl } from "../router";
import { formatClock } from "../units";

const isLostSite = ({ subject, name }: Reason): boolean =>
  subject === "alarm" && name === "zone_lost";

/** The verdict with its worst reason. A lost site is always named, since pages lack its data. */
export function VerdictBanners(): VNode {
  const reasons = useData(verdict).value?.reasons ?? [];
  const lost = reasons.find(isLostSite);
  const [worst, ...others] = reasons.filter((reason) => reason !== lost);
  return (
    <>
      {worst && <Banner reason={worst} note={others.length ? `And ${others.length} more.` : ""} />}
      {lost && <Banner reason={lost} note="What runs there is missing from this page." />}
    </>
  );
}

function Banner({ reason, note }: { reason: Reason; note: string }): VNode {
  return (
    <p class={`bar ${reason.status === "failing" ? "severe" : ""}`} role="status">
      <StatusIcon kind={VERDICT_ICONS[reason.status]} />
      <span class="grow">
        <b>{toHeading(reason.status)}:</b> {reasonHeading(reason)}. {note}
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

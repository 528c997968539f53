// The verdict as a page's heading.

import type { VNode } from "preact";
import type { Verdict } from "../api-types";
import type { Zone } from "../fleet/model";
import { VERDICT_ICONS, alarmTitle, machinesHeadline, reasonHeading } from "../fleet/status";
import { now } from "../now";
import { StatusIcon } from "./status-icon";

export function Headline({ fleet, current }: { fleet: Zone; current: Verdict | undefined }): VNode {
  // Short of an outage, machines that are down come first, as the likely cause of other faults.
  const worst = current?.reasons[0];
  const reason = worst?.status === "failing" || fleet.counts.down === 0 ? worst : undefined;
  const text = reason ? reasonHeading(reason) : machinesHeadline(fleet, now.value);
  return (
    <h1>
      {current && <StatusIcon kind={VERDICT_ICONS[current.status]} size={24} />}
      <span>{reason?.subject === "alarm" ? alarmTitle(text) : text}</span>
    </h1>
  );
}

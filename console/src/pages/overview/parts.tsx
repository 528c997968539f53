// The verdict, and the state of the machines, regions, store and services.

import type { VNode } from "preact";
import type { Service, StoreStatus, Verdict } from "../../api-types";
import { useData } from "../../data";
import { regionsOf, type Zone } from "../../fleet/model";
import { fleetServices, storeStatus } from "../../fleet/sources";
import { isAboutStore, toHeading } from "../../fleet/status";
import { pageUrl } from "../../router";
import { joinList, toPlainText } from "../../text";
import { formatCount, pluralise } from "../../units";

interface Props {
  fleet: Zone;
  current: Verdict | undefined;
  /** Whether the agent hears no other, and so keeps its last counts. */
  isCutOff: boolean;
}

export function Parts({ fleet, current, isCutOff }: Props): VNode {
  const { value: store } = useData(storeStatus);
  const { value: services } = useData(fleetServices);
  const { up, doubtful } = fleet.counts;
  const suspects = doubtful > 0 ? `, ${formatCount(doubtful)} suspect` : "";
  const machines = `${formatCount(up)} of ${formatCount(fleet.total)} up${suspects}`;
  const regions = regionsOf(fleet);
  const lost = regions.filter((zone) => zone.isLost).map((zone) => zone.path);
  const lostSites = lost.length ? `, ${toPlainText(joinList(lost))} lost` : "";
  const outage = current?.reasons.find(isAboutStore);
  const parts = [
    ["Status", "health", current && toHeading(current.status), current?.status],
    [
      "Machines",
      "machines",
      isCutOff ? `Last known: ${machines}` : machines,
      isCutOff ? "degraded" : undefined,
    ],
    ["Sites", "health", `${pluralise(regions.length, "region")}${lostSites}`],
    ["Store", "store", store && describeStore(store), outage?.status],
    ["Services", "services", services && describeServices(services)],
  ] as const;
  return (
    <dl class="panel parts">
      {parts.map(([title, page, text, status]) => (
        <div key={title}>
          <dt>{title}</dt>
          <dd class={status}>
            {text === undefined ? (
              "–"
            ) : (
              <a href={pageUrl(page, [], page === "services" ? { zone: "/" } : {})}>{text}</a>
            )}
          </dd>
        </div>
      ))}
    </dl>
  );
}

function describeStore({ availability, tolerated_failures: failures }: StoreStatus): string {
  if (availability === "available") return `Tolerates ${pluralise(failures, "failure")}`;
  if (availability === "no_peers" || availability === "too_few_agents") return "Not created";
  return toHeading(availability.replaceAll("_", " "));
}

function describeServices(services: readonly Service[]): string {
  if (!services.length) return "None";
  const sum = (key: "usable" | "instances" | "warning"): number =>
    services.reduce((total, service) => total + (service[key] ?? 0), 0);
  const warnings = sum("warning") ? `, ${formatCount(sum("warning"))} with a warning` : "";
  return `${formatCount(sum("usable"))} of ${pluralise(sum("instances"), "instance")} healthy${warnings}`;
}

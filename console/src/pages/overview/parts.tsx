// The verdict, and the state of the machines, regions, store and services.

import type { VNode } from "preact";
import type { Service, StoreStatus, Verdict } from "../../api-types";
import { useData } from "../../data";
import { regionsOf, type Zone } from "../../fleet/model";
import { alarms, fleetServices, storeStatus } from "../../fleet/sources";
import { toHeading } from "../../fleet/status";
import { pageUrl } from "../../router";
import { formatCount, pluralise } from "../../units";

export function Parts({ fleet, current }: { fleet: Zone; current: Verdict | undefined }): VNode {
  const { value: store } = useData(storeStatus);
  const { value: services } = useData(fleetServices);
  const { value: activeAlarms } = useData(alarms);
  const { up, doubtful } = fleet.counts;
  const suspects = doubtful > 0 ? `, ${formatCount(doubtful)} suspect` : "";
  const lost = activeAlarms?.some((alarm) => alarm.kind === "zone_lost") ? ", others lost" : "";
  const outage = current?.reasons.find(
    ({ subject, name }) => subject === "store" && name === store?.availability,
  );
  const parts = [
    ["Status", "health", current && toHeading(current.status), current?.status],
    ["Machines", "machines", `${formatCount(up)} of ${formatCount(fleet.total)} up${suspects}`],
    ["Sites", "health", `${pluralise(regionsOf(fleet).length, "region")}${lost}`],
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
  return toHeading(availability.replaceAll("_", " "));
}

function describeServices(services: readonly Service[]): string {
  if (!services.length) return "None";
  const sum = (key: "usable" | "instances"): number =>
    services.reduce((total, service) => total + service[key], 0);
  return `${formatCount(sum("usable"))} of ${pluralise(sum("instances"), "instance")} healthy`;
}

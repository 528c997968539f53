// The services of the agent's region or of the fleet, and the instances of one of them.

import type { VNode } from "preact";
import { useMemo } from "preact/hooks";
import type { Instance, Reason, Service } from "../api-types";
import { api } from "../api";
import { SegmentedControl } from "../components/segmented-control";
import { EmptyState } from "../components/empty-state";
import { Filter } from "../components/filter";
import { IssueList } from "../components/issue-list";
import { StatusIcon } from "../components/status-icon";
import { Panel } from "../components/panel";
import { Table, formatSort, parseSort, useStableSort, type Column } from "../components/table";
import { useQuery, useData } from "../data";
import { displayName } from "../fleet/names";
import { fleetServices, services as regionServices, useFleet, verdict } from "../fleet/sources";
import { reasonIssue } from "../fleet/status";
import { useKey } from "../keyboard";
import { setParameters, navigate, pageUrl, type Route } from "../router";
import type { Page } from "./page";
import "./services.css";

const keyOf = (service: Service): string => service.name;
const keyOfInstance = (instance: Instance): string => `${instance.agent} ${instance.address}`;
const kindOf = ({ usable, instances, warning }: Service): "up" | "doubtful" | "down" =>
  usable === 0 ? "down" : usable < instances || warning ? "doubtful" : "up";

function describeHealth({ usable, instances, warning }: Service): string {
  if (!instances) return "Its machines are down";
  return `${usable} of ${instances}${warning ? `, ${warning} with a warning` : ""}`;
}

/** The verdict's reason for each service that only failed machines offer, which no list has. */
function useLostServices(): Reason[] {
  const { value } = useData(verdict);
  return useMemo(
    () =>
      value?.reasons.filter((it) => it.subject === "services" && it.text.endsWith(" down")) ?? [],
    [value],
  );
}

function describeRouting({ used, state, why }: Instance): string {
  if (!used) return `Not in rotation: ${why}`;
  return state === "passing" ? "In rotation" : `In rotation, but ${state}: ${why}`;
}

const COLUMNS: readonly Column<Service>[] = [
  { name: "service", title: "Service", value: keyOf, narrow: "first", width: "1.6fr", cell: keyOf },
  {
    name: "working",
    title: "Healthy",
    value: (service) => service.usable / (service.instances || 1),
    narrow: "end",
    cell: (service) => (
      <>
        <StatusIcon kind={kindOf(service)} /> {describeHealth(service)}
      </>
    ),
  },
  {
    name: "tags",
    title: "Tags",
    value: (service) => service.tags.join(" "),
    narrow: "below",
    cell: (service) => service.tags.join(", ") || "–",
  },
];

const STATES: Readonly<Record<Instance["state"], "up" | "doubtful" | "down">> = {
  passing: "up",
  warning: "doubtful",
  draining: "doubtful",
  failing: "down",
};

const INSTANCE_COLUMNS: readonly Column<Instance>[] = [
  {
    name: "address",
    title: "Address",
    value: (instance) => instance.address,
    narrow: "first",
    width: "1.4fr",
    cell: (instance) => (
      <>
        <StatusIcon kind={STATES[instance.state]} label={instance.state} /> {instance.address}
      </>
    ),
  },
  {
    name: "machine",
    title: "Machine",
    value: (instance) => displayName({ name: instance.agent }),
    narrow: "below",
    cell: (instance) => (
      <a href={pageUrl("machines", [instance.agent], { zone: instance.zone })}>
        {displayName({ name: instance.agent })}
      </a>
    ),
  },
  {
    name: "weight",
    title: "Weight",
    value: (instance) => instance.weight,
    isNumber: true,
    width: "70px",
    cell: (instance) => instance.weight,
  },
  { name: "why", title: "Routing", width: "1.6fr", cell: describeRouting },
];

function ServiceDetail({
  name,
  zone,
  onClose,
}: {
  name: string;
  zone: string | undefined;
  onClose: () => void;
}): VNode {
  // Loads the host names of machines without a name.
  useFleet();
  const lost = useLostServices().find((reason) => reason.name === name);
  const { value, error } = useQuery(
    async (signal) => api.instances(name, zone, signal),
    [name, zone],
    { intervalMs: zone === undefined ? 2000 : 5000 },
  );
  return (
    <Panel
      title={name}
      class="one"
      actions={
        <button type="button" class="button" onClick={onClose}>
          Close
        </button>
      }
    >
      <Table
        label={`Instances of ${name}`}
        columns={INSTANCE_COLUMNS}
        rows={value ?? []}
        keyOf={keyOfInstance}
        empty={
          lost ? (
            <IssueList issues={[reasonIssue(lost)].map(({ link, ...issue }) => issue)} />
          ) : value ? (
            <EmptyState kind="none" message="No machine offers it any more." />
          ) : error ? (
            <EmptyState kind="failed" message={error.message} />
          ) : (
            <EmptyState kind="loading" message="Instances are loading" />
          )
        }
      />
    </Panel>
  );
}

function View({
  route: {
    path: [name],
    parameters,
  },
}: {
  route: Route;
}): VNode {
  const zone = parameters.zone === "/" ? "/" : undefined;
  const { value: offered, error } = useData(zone ? fleetServices : regionServices);
  const lost = useLostServices();
  const all = useMemo(() => {
    const names = lost.flatMap((reason) => reason.name ?? []);
    const gone = names.map((it): Service => ({ name: it, instances: 0, usable: 0, tags: [] }));
    return offered && [...gone.filter((it) => !offered.map(keyOf).includes(it.name)), ...offered];
  }, [offered, lost]);
  const { q = "" } = parameters;
  const sort = parseSort(parameters.sort);
  const needle = q.trim().toLowerCase();
  const matches = useMemo(
    () =>
      all?.filter((service) =>
        [service.name, ...service.tags].some((word) => word.includes(needle)),
      ) ?? [],
    [all, needle],
  );
  const rows = useStableSort(matches, COLUMNS, sort, keyOf);
  const close = (): void => navigate(pageUrl("services", [], parameters), { replace: true });
  useKey("Escape", () => name !== undefined && close());
  return (
    <div class={name === undefined ? "" : "with-one"}>
      <h1 class="unseen">Services</h1>
      <div class="all">
        <Filter
          value={q}
          placeholder="Service or tag"
          onChange={(text) => setParameters({ q: text })}
        >
          <SegmentedControl
            title="Scope"
            value={zone ? "fleet" : "region"}
            options={[
              { value: "region", label: "This region" },
              { value: "fleet", label: "All regions" },
            ]}
            onChange={(scope) => setParameters({ zone: scope === "fleet" ? "/" : undefined })}
          />
        </Filter>
        <Table
          label="Services"
          columns={COLUMNS}
          rows={rows}
          keyOf={keyOf}
          selected={name}
          sort={sort}
          onSort={(selected) => setParameters({ sort: formatSort(selected) })}
          hrefOf={(service) => pageUrl("services", [service.name], parameters)}
          empty={
            error ? (
              <EmptyState kind="failed" message={error.message} />
            ) : (
              <NoResults
                scope={zone ? "the fleet" : "this region"}
                isLoading={!all}
                isFiltered={!!all?.length}
              />
            )
          }
        />
      </div>
      {name !== undefined && <ServiceDetail key={name} name={name} zone={zone} onClose={close} />}
    </div>
  );
}

function NoResults({
  scope,
  isLoading,
  isFiltered,
}: {
  scope: string;
  isLoading: boolean;
  isFiltered: boolean;
}): VNode {
  if (isLoading) return <EmptyState kind="loading" message="Services are loading" />;
  if (isFiltered) return <EmptyState kind="filtered" message="No service matches." />;
  return (
    <EmptyState
      kind="none"
      message={`No machine of ${scope} offers a service yet. This offers one:`}
      command="spinglass service add web --port 8080"
    />
  );
}

export const services: Page = { title: ({ path: [name] }) => name ?? "Services", View };

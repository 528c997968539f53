// The services of the agent's region or of the fleet, and the instances of one of them.

import type { VNode } from "preact";
import { useMemo } from "preact/hooks";
import type { Instance, Service } from "../api-types";
import { api } from "../api";
import { SegmentedControl } from "../components/segmented-control";
import { EmptyState } from "../components/empty-state";
import { Filter } from "../components/filter";
import { StatusIcon } from "../components/status-icon";
import { Panel } from "../components/panel";
import { Table, formatSort, parseSort, useStableSort, type Column } from "../components/table";
import { useQuery, useData } from "../data";
import { displayName } from "../fleet/names";
import { fleetServices, services as regionServices, useFleet } from "../fleet/sources";
import { useKey } from "../keyboard";
import { setParameters, navigate, pageUrl, type Route } from "../router";
import type { Page } from "./page";
import "./services.css";

const keyOf = (service: Service): string => service.name;
const keyOfInstance = (instance: Instance): string => `${instance.agent} ${instance.address}`;
const kindOf = ({ usable, instances }: Service): "up" | "doubtful" | "down" =>
  usable === instances ? "up" : usable > 0 ? "doubtful" : "down";

const COLUMNS: readonly Column<Service>[] = [
  { name: "service", title: "Service", value: keyOf, narrow: "first", width: "1.6fr", cell: keyOf },
  {
    name: "working",
    title: "Healthy",
    value: (service) => service.usable / service.instances,
    narrow: "end",
    cell: (service) => (
      <>
        <StatusIcon
          kind={kindOf(service)}
          label={`${String(service.usable)} of ${String(service.instances)} healthy`}
        />{" "}
        {service.usable} of {service.instances}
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
    narrow: "end",
    cell: (instance) => instance.weight,
  },
  {
    name: "why",
    title: "Routing",
    width: "1.6fr",
    narrow: "below-end",
    cell: (instance) => (instance.used ? "In rotation" : `Not in rotation: ${instance.why}`),
  },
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
          value ? (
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
  const { value: all, error } = useData(zone ? fleetServices : regionServices);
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

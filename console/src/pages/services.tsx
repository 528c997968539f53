// The services of the agent's region or of the fleet, and the instances of one of them.

import type { VNode } from "preact";
import { useMemo } from "preact/hooks";
import type { Instance, Service } from "../answers";
import { api } from "../api";
import { Choice } from "../components/choice";
import { Empty } from "../components/empty";
import { Filter } from "../components/filter";
import { StateMark } from "../components/mark";
import { Panel } from "../components/panel";
import { Table, nameOfSort, sortOf, useSorted, type Column } from "../components/table";
import { useAnswer, useData } from "../data";
import { displayName } from "../fleet/names";
import { fleetServices, services as known, useFleet } from "../fleet/sources";
import { useKey } from "../keys";
import { change, go, to, type Route } from "../router";
import type { Page } from "./page";
import "./services.css";

const keyOf = (it: Service): string => it.name;
const keyOfInstance = (it: Instance): string => `${it.agent} ${it.address}`;
const kindOf = ({ usable, instances }: Service): "up" | "doubtful" | "down" =>
  usable === instances ? "up" : usable > 0 ? "doubtful" : "down";

const COLUMNS: readonly Column<Service>[] = [
  { name: "service", title: "Service", value: keyOf, narrow: "first", width: "1.6fr", cell: keyOf },
  {
    name: "working",
    title: "Working",
    value: (it) => it.usable / it.instances,
    narrow: "end",
    cell: (it) => (
      <>
        <StateMark
          kind={kindOf(it)}
          label={`${String(it.usable)} of ${String(it.instances)} work`}
        />{" "}
        {it.usable} of {it.instances}
      </>
    ),
  },
  {
    name: "tags",
    title: "Tags",
    value: (it) => it.tags.join(" "),
    narrow: "below",
    cell: (it) => it.tags.join(", ") || "–",
  },
];

const STATES: Readonly<Record<Instance["state"], "up" | "doubtful" | "down">> = {
  passing: "up",
  warning: "doubtful",
  draining: "doubtful",
  failing: "down",
};

const INSTANCES: readonly Column<Instance>[] = [
  {
    name: "address",
    title: "Address",
    value: (it) => it.address,
    narrow: "first",
    width: "1.4fr",
    cell: (it) => (
      <>
        <StateMark kind={STATES[it.state]} label={it.state} /> {it.address}
      </>
    ),
  },
  {
    name: "machine",
    title: "Machine",
    value: (it) => displayName({ name: it.agent }),
    narrow: "below",
    cell: (it) => (
      <a href={to("machines", [it.agent], { zone: it.zone })}>{displayName({ name: it.agent })}</a>
    ),
  },
  {
    name: "weight",
    title: "Weight",
    value: (it) => it.weight,
    isNumber: true,
    width: "70px",
    narrow: "end",
    cell: (it) => it.weight,
  },
  {
    name: "why",
    title: "Clients",
    width: "1.6fr",
    narrow: "below-end",
    cell: (it) => (it.used ? "come here" : `go elsewhere: ${it.why}`),
  },
];

function One({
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
  const { value, error } = useAnswer(
    async (stop) => api.instances(name, zone, stop),
    [name, zone],
    { everyMs: zone === undefined ? 2000 : 5000 },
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
        columns={INSTANCES}
        rows={value ?? []}
        keyOf={keyOfInstance}
        empty={
          value ? (
            <Empty kind="none" says="No machine offers it any more." />
          ) : error ? (
            <Empty kind="failed" says={error.message} />
          ) : (
            <Empty kind="loading" says="Instances are loading" />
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
  const { value: all, error } = useData(zone ? fleetServices : known);
  const { q = "" } = parameters;
  const sort = sortOf(parameters.sort);
  const wanted = q.trim().toLowerCase();
  const found = useMemo(
    () => all?.filter((it) => [it.name, ...it.tags].some((word) => word.includes(wanted))) ?? [],
    [all, wanted],
  );
  const rows = useSorted(found, COLUMNS, sort, keyOf);
  const close = (): void => go(to("services", [], parameters), { isChange: true });
  useKey("Escape", () => name !== undefined && close());
  return (
    <div class={name === undefined ? "" : "with-one"}>
      <h1 class="unseen">Services</h1>
      <div class="all">
        <Filter value={q} placeholder="Service or tag" onChange={(text) => change({ q: text })}>
          <Choice
            title="Scope"
            value={zone ? "fleet" : "region"}
            options={[
              { value: "region", label: "This region" },
              { value: "fleet", label: "All regions" },
            ]}
            onChange={(scope) => change({ zone: scope === "fleet" ? "/" : undefined })}
          />
        </Filter>
        <Table
          label="Services"
          columns={COLUMNS}
          rows={rows}
          keyOf={keyOf}
          selected={name}
          sort={sort}
          onSort={(chosen) => change({ sort: nameOfSort(chosen) })}
          hrefOf={(it) => to("services", [it.name], parameters)}
          empty={
            error ? (
              <Empty kind="failed" says={error.message} />
            ) : (
              <None
                scope={zone ? "the fleet" : "this region"}
                isLoading={!all}
                isFiltered={!!all?.length}
              />
            )
          }
        />
      </div>
      {name !== undefined && <One key={name} name={name} zone={zone} onClose={close} />}
    </div>
  );
}

function None({
  scope,
  isLoading,
  isFiltered,
}: {
  scope: string;
  isLoading: boolean;
  isFiltered: boolean;
}): VNode {
  if (isLoading) return <Empty kind="loading" says="Services are loading" />;
  if (isFiltered) return <Empty kind="filtered" says="No service matches." />;
  return (
    <Empty
      kind="none"
      says={`No machine of ${scope} offers a service yet. This offers one:`}
      command="spinglass service add web --port 8080"
    />
  );
}

export const services: Page = { title: ({ path: [name] }) => name ?? "Services", View };

// All machines in a table, and one of them beside it.

import type { VNode } from "preact";
import { useEffect, useMemo, useRef } from "preact/hooks";
import { Empty } from "../components/empty";
import { Filter } from "../components/filter";
import { Table, nameOfSort, sortOf } from "../components/table";
import { find, isWithin, machinesOf, type State, type Zone } from "../fleet/model";
import { displayName } from "../fleet/names";
import { useFleet } from "../fleet/sources";
import { useKey } from "../keys";
import { change, go, parse, to, type Route } from "../router";
import { ChooseColumns } from "./machines/choose";
import { columnsOf } from "./machines/columns";
import { keyOf } from "./machines/listing";
import { NoRows, notes, refusalOf } from "./machines/notes";
import { OneMachine } from "./machines/one";
import { remember } from "./machines/past";
import { useRows } from "./machines/rows";
import type { Page } from "./page";
import "./machines.css";

/** Beside an open machine there is room for the first columns only. */
const COLUMNS_BESIDE = 6;
/** The next page is asked for when this number of rows is left below those in sight. */
const AHEAD = 300;

function View({ route }: { route: Route }): VNode {
  const fleet = useFleet();
  return fleet ? (
    <Machines route={route} fleet={fleet} />
  ) : (
    <Empty kind="loading" says="Machines are loading" />
  );
}

function Machines({ route, fleet }: { route: Route; fleet: Zone }): VNode {
  const {
    path: [name],
    parameters,
  } = route;
  // `in` is the region of the open machine, since names may repeat elsewhere.
  const { zone = "/", in: region = zone, columns: chosen } = parameters;
  const place = useRef<HTMLDivElement>(null);
  const within = find(fleet, zone);
  const columns = useMemo(
    () => columnsOf(chosen, machinesOf(fleet).find((it) => it.member !== undefined)?.attributes),
    [chosen],
  );
  const found = useRows(fleet, parameters, columns);
  const { rows, isPartial, listing } = found;
  useEffect(() => remember(machinesOf(fleet)), [fleet]);

  const isOpen = (it: { name: string; zone: string }): boolean =>
    it.name === name && isWithin(it.zone, region);
  const open =
    name === undefined ? undefined : (rows.find(isOpen) ?? machinesOf(fleet).find(isOpen));
  const close = (): void => {
    go(to("machines", [], { ...parameters, in: undefined }), { isChange: true });
    requestAnimationFrame(() => {
      const links = place.current?.querySelectorAll<HTMLAnchorElement>(".table a") ?? [];
      [...links].find((it) => parse(it.hash).path[0] === name)?.focus({ preventScroll: true });
    });
  };
  useKey("Escape", () => name !== undefined && close());

  const scrolled = ({ target }: Event): void => {
    if (!(target instanceof HTMLElement) || !target.matches(".table")) return;
    const { scrollTop, clientHeight, scrollHeight } = target;
    const at = ((scrollTop + clientHeight / 2) / scrollHeight) * rows.length;
    listing.look(at);
    if (isPartial && rows.length - at < AHEAD) listing.more();
  };
  const refusal = refusalOf(found, parameters);
  const says = refusal === undefined ? notes(found, parameters, within) : [];
  return (
    <>
      <h1 class="unseen">Machines</h1>
      <Filter
        value={parameters.q ?? ""}
        placeholder="Name, region, role=db, or a condition such as load > 4"
        onChange={(text) => change({ q: text })}
        error={refusal}
        {...(within && { counts: within.counts })}
        state={parameters.state as State | undefined}
        onState={(state) => change({ state })}
      >
        {zone !== "/" && (
          <button type="button" class="button" onClick={() => change({ zone: undefined })}>
            {zone} <span aria-hidden="true">✕</span>
            <span class="unseen">: show all regions</span>
          </button>
        )}
        <ChooseColumns columns={columns} onChange={(names) => change({ columns: names })} />
      </Filter>
      {says.length > 0 && (
        <p class="second" role="status">
          {says.join(" ")}
        </p>
      )}
      <div
        ref={place}
        class={`list ${name === undefined ? "" : "with-one"}`}
        onScrollCapture={scrolled}
      >
        <Table
          label="Machines"
          columns={name === undefined ? columns : columns.slice(0, COLUMNS_BESIDE)}
          rows={rows}
          total={isPartial ? Math.max(within?.total ?? 0, rows.length + 1) : rows.length}
          keyOf={keyOf}
          selected={open && keyOf(open)}
          sort={sortOf(parameters.sort)}
          onSort={(sort) => change({ sort: nameOfSort(sort) })}
          onEnd={() => listing.more()}
          hrefOf={(it) =>
            to("machines", [it.name], { ...parameters, in: it.zone === zone ? undefined : it.zone })
          }
          empty={<NoRows found={found} isRefused={refusal !== undefined} />}
        />
        {name !== undefined && (
          <OneMachine name={name} zone={region} machine={open} fleet={fleet} onClose={close} />
        )}
      </div>
    </>
  );
}

export const machines: Page = {
  title: ({ path: [name] }) => (name === undefined ? "Machines" : displayName({ name })),
  isWide: true,
  View,
};

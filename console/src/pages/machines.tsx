// The machine table, with a detail panel for the selected machine.

import type { VNode } from "preact";
import { useEffect, useMemo, useRef } from "preact/hooks";
import { EmptyState } from "../components/empty-state";
import { Filter } from "../components/filter";
import { Table, formatSort, parseSort } from "../components/table";
import { findZone, isWithin, machinesOf, type State, type Zone } from "../fleet/model";
import { displayName } from "../fleet/names";
import { useFleet } from "../fleet/sources";
import { useKey } from "../keyboard";
import { setParameters, navigate, parseRoute, pageUrl, type Route } from "../router";
import { ColumnPicker } from "./machines/column-picker";
import { parseColumns } from "./machines/columns";
import { keyOf } from "./machines/listing";
import { NoRows, tableNotes, filterErrorOf } from "./machines/notes";
import { MachineDetail } from "./machines/detail";
import { recordUsage } from "./machines/usage-history";
import { useRows } from "./machines/rows";
import type { Page } from "./page";
import "./machines.css";

/** The number of columns that fit next to the detail panel. */
const COLUMNS_WITH_DETAIL = 6;
/** The next page is fetched when fewer rows than this remain below the visible ones. */
const PREFETCH_ROWS = 300;

function View({ route }: { route: Route }): VNode {
  const fleet = useFleet();
  return fleet ? (
    <Machines route={route} fleet={fleet} />
  ) : (
    <EmptyState kind="loading" message="Machines are loading" />
  );
}

function Machines({ route, fleet }: { route: Route; fleet: Zone }): VNode {
  const {
    path: [name],
    parameters,
  } = route;
  // `in` is the region of the open machine, since names may repeat elsewhere.
  const { zone = "/", in: region = zone, columns: columnsParameter } = parameters;
  const containerRef = useRef<HTMLDivElement>(null);
  const scope = findZone(fleet, zone);
  const columns = useMemo(
    () =>
      parseColumns(
        columnsParameter,
        machinesOf(fleet).find((machine) => machine.member !== undefined)?.attributes,
      ),
    [columnsParameter],
  );
  const result = useRows(fleet, parameters, columns);
  const { rows, isPartial, listing } = result;
  useEffect(() => recordUsage(machinesOf(fleet)), [fleet]);

  const isOpen = (item: { name: string; zone: string }): boolean =>
    item.name === name && isWithin(item.zone, region);
  const open =
    name === undefined ? undefined : (rows.find(isOpen) ?? machinesOf(fleet).find(isOpen));
  const close = (): void => {
    navigate(pageUrl("machines", [], { ...parameters, in: undefined }), { replace: true });
    requestAnimationFrame(() => {
      const links = containerRef.current?.querySelectorAll<HTMLAnchorElement>(".table a") ?? [];
      [...links]
        .find((link) => parseRoute(link.hash).path[0] === name)
        ?.focus({ preventScroll: true });
    });
  };
  useKey("Escape", () => name !== undefined && close());

  const handleScroll = ({ target }: Event): void => {
    if (!(target instanceof HTMLElement) || !target.matches(".table")) return;
    const { scrollTop, clientHeight, scrollHeight } = target;
    const middleRow = ((scrollTop + clientHeight / 2) / scrollHeight) * rows.length;
    listing.setVisibleRow(middleRow);
    if (isPartial && rows.length - middleRow < PREFETCH_ROWS) listing.loadMore();
  };
  const filterError = filterErrorOf(result, parameters);
  const notes = filterError === undefined ? tableNotes(result, parameters, scope) : [];
  return (
    <>
      <h1 class="unseen">Machines</h1>
      <Filter
        value={parameters.q ?? ""}
        placeholder="Name, region, role=db, or a condition such as load > 4"
        onChange={(text) => setParameters({ q: text })}
        error={filterError}
        {...(scope && { counts: scope.counts })}
        state={parameters.state as State | undefined}
        onState={(state) => setParameters({ state })}
      >
        {zone !== "/" && (
          <button type="button" class="button" onClick={() => setParameters({ zone: undefined })}>
            {zone} <span aria-hidden="true">✕</span>
            <span class="unseen">: show all regions</span>
          </button>
        )}
        <ColumnPicker columns={columns} onChange={(names) => setParameters({ columns: names })} />
      </Filter>
      {notes.length > 0 && (
        <p class="second" role="status">
          {notes.join(" ")}
        </p>
      )}
      <div
        ref={containerRef}
        class={`list ${name === undefined ? "" : "with-one"}`}
        onScrollCapture={handleScroll}
      >
        <Table
          label="Machines"
          columns={name === undefined ? columns : columns.slice(0, COLUMNS_WITH_DETAIL)}
          rows={rows}
          total={isPartial ? Math.max(scope?.total ?? 0, rows.length + 1) : rows.length}
          keyOf={keyOf}
          selected={open && keyOf(open)}
          sort={parseSort(parameters.sort)}
          onSort={(sort) => setParameters({ sort: formatSort(sort) })}
          onEndReached={() => listing.loadMore()}
          hrefOf={(machine) =>
            pageUrl("machines", [machine.name], {
              ...parameters,
              in: machine.zone === zone ? undefined : machine.zone,
            })
          }
          empty={<NoRows result={result} isInvalidFilter={filterError !== undefined} />}
        />
        {name !== undefined && (
          <MachineDetail name={name} zone={region} machine={open} fleet={fleet} onClose={close} />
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

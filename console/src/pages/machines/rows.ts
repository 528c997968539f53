// The table's rows: filtered and sorted query results.

import { useEffect, useMemo, useRef } from "preact/hooks";
import { parseSort, useStableSort } from "../../components/table";
import { useData } from "../../data";
import { byState, findZone, machinesOf, type State, type Zone } from "../../fleet/model";
import type { Parameters } from "../../router";
import { mergeRows } from "./merge";
import { orderOf, type MachineColumn } from "./columns";
import { parseFilter } from "./filter";
import {
  Listing,
  PAGE_SIZE,
  keyOf,
  type MachineRow,
  type ListingResult,
  type Query,
} from "./listing";

const NONE: readonly MachineRow[] = [];

export interface Rows {
  rows: readonly MachineRow[];
  /** Whether more pages remain. */
  isPartial: boolean;
  /** The filter is raw SQL, which cannot match machines that are down. */
  isRunningOnly: boolean;
  /** Undefined until the first response. */
  loaded?: ListingResult;
  listing: Listing;
  error?: Error;
}

export function useRows(
  fleet: Zone,
  { q = "", zone = "/", state, sort: sortParameter }: Parameters,
  columns: readonly MachineColumn[],
): Rows {
  const scope = findZone(fleet, zone);
  const isPaginated = (scope?.total ?? 0) > PAGE_SIZE;
  const sort = parseSort(sortParameter);
  const condition = useMemo(() => parseFilter(q), [q]);
  const result = useListing(
    {
      zone,
      condition: condition.sql,
      // Short lists are sorted client-side.
      order: isPaginated ? orderOf(sort, columns) : undefined,
      attributes: [...new Set(columns.flatMap((column) => column.requiredAttributes))],
    },
    scope,
  );
  const { loaded, listing } = result;
  useEffect(() => {
    // The listing fetches doubtful machines by name.
    if (loaded) void listing.source.reload();
  }, [scope?.counts.doubtful]);
  const merged = useMemo(() => {
    if (!loaded) return NONE;
    const all = mergeRows(loaded.machines, scope ? machinesOf(scope) : [], {
      matches: condition.matches,
      state: state as State | undefined,
      isSorted: sortParameter !== undefined,
    });
    return isPaginated ? all : all.sort(byState);
  }, [loaded, scope, condition, state, sortParameter]);
  const resetKey = JSON.stringify(scope?.counts);
  const sorted = useStableSort(isPaginated ? NONE : merged, columns, sort, keyOf, resetKey);
  return {
    ...result,
    rows: isPaginated ? merged : sorted,
    // Only running machines are paginated.
    isPartial: loaded?.isComplete === false && (state === undefined || state === "up"),
    isRunningOnly: condition.matches === undefined,
  };
}

/** Keeps the last successful result until the next query responds. */
function useListing(
  query: Query,
  scope: Zone | undefined,
): Pick<Rows, "listing" | "loaded" | "error"> {
  const latest = useRef(scope);
  latest.current = scope;
  const listing = useMemo(() => new Listing(query, () => latest.current), [JSON.stringify(query)]);
  const { value, error } = useData(listing.source);
  const lastGood = useRef<ListingResult>(undefined);
  if (value) lastGood.current = value;
  return {
    listing,
    ...(lastGood.current && { loaded: lastGood.current }),
    ...(error && { error }),
  };
}

// A virtualised table: only visible rows are in the DOM. Nothing is cut: cells wrap, so rows differ
// in height, and those that were never rendered count as one line, or two on a phone.

import type { ComponentChildren, VNode } from "preact";
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import type { Json } from "../api-types";
import { navigate } from "../router";
import { compareValues } from "../values";
import "./table.css";

export interface Column<Row> {
  name: string;
  title: string;
  cell: (row: Row) => ComponentChildren;
  /** The sort key. Columns without one are not sortable. */
  value?: (row: Row) => Json | undefined;
  isNumber?: boolean;
  /** A width for `grid-template-columns`, such as `2fr` or `90px`; `1fr` by default. */
  width?: string;
  /** The column's slot on phones. A column without one gets a line with its title. */
  narrow?: "first" | "end" | "below" | "below-end";
}

export interface Sort {
  column: string;
  isDescending: boolean;
}

/** Parses the sort URL parameter: `load` for ascending, `-load` for descending. */
export function parseSort(parameter: string | undefined): Sort | undefined {
  if (parameter === undefined || parameter === "") return undefined;
  return { column: parameter.replace(/^-/, ""), isDescending: parameter.startsWith("-") };
}

export function formatSort(sort: Sort | undefined): string | undefined {
  return sort && `${sort.isDescending ? "-" : ""}${sort.column}`;
}

/** Sorts rows; those without a value come last. */
export function sortRows<Row>(
  rows: readonly Row[],
  columns: readonly Column<Row>[],
  sort: Sort | undefined,
): Row[] {
  const value = columns.find((column) => column.name === sort?.column)?.value;
  if (!sort || !value) return [...rows];
  const sign = sort.isDescending ? -1 : 1;
  return [...rows].sort((a, b) => {
    const [x, y] = [value(a) ?? undefined, value(b) ?? undefined];
    if (x === undefined || y === undefined)
      return Number(x === undefined) - Number(y === undefined);
    return sign * compareValues(x, y);
  });
}

/**
 * Sorts rows, but keeps their order while only their values change, so that nothing moves under the
 * pointer. Re-sorts when rows are added or removed, or when `resetKey` changes.
 */
export function useStableSort<Row>(
  rows: readonly Row[],
  columns: readonly Column<Row>[],
  sort: Sort | undefined,
  keyOf: (row: Row) => string,
  resetKey = "",
): Row[] {
  const cache = useRef<{ cacheKey: string; positions: Map<string, number> } | undefined>(undefined);
  return useMemo(() => {
    const cacheKey = `${formatSort(sort) ?? ""}\n${resetKey}`;
    const positions = cache.current?.cacheKey === cacheKey ? cache.current.positions : undefined;
    if (positions?.size === rows.length && rows.every((row) => positions.has(keyOf(row)))) {
      return [...rows].sort(
        (a, b) => (positions.get(keyOf(a)) ?? 0) - (positions.get(keyOf(b)) ?? 0),
      );
    }
    const sorted = sortRows(rows, columns, sort);
    cache.current = {
      cacheKey,
      positions: new Map(sorted.map((row, index) => [keyOf(row), index])),
    };
    return sorted;
  }, [rows, columns, formatSort(sort), resetKey]);
}

interface Props<Row> {
  /** What the table contains, for screen readers. */
  label: string;
  columns: readonly Column<Row>[];
  /** In display order. */
  rows: readonly Row[];
  keyOf: (row: Row) => string;
  /** The number of all rows, if not all are loaded. */
  total?: number;
  sort?: Sort | undefined;
  onSort?: (sort: Sort) => void;
  /** A row's link target. Its first cell becomes the link. */
  hrefOf?: (row: Row) => string;
  /** The key of the selected row. If set, arrow keys move the selection. */
  selected?: string | undefined;
  /** Called when the last rows scroll into view. */
  onEndReached?: () => void;
  /** Shown if there is no row. */
  empty?: ComponentChildren;
}

const NARROW_QUERY = "(max-width: 700px)";
/** The least heights, as in table.css. */
const ROW_HEIGHTS = { wide: 35, narrow: 57 };
/** Extra rows rendered outside the viewport. */
const OVERSCAN = 12;

/** The top of each row, and the bottom of the last one. */
function offsetsOf(heights: readonly number[]): number[] {
  let sum = 0;
  return [0, ...heights.map((height) => (sum += height))];
}

export function Table<Row>(props: Props<Row>): VNode {
  const {
    label,
    columns,
    rows,
    keyOf,
    total = rows.length,
    sort,
    onSort,
    hrefOf,
    selected,
    onEndReached,
    empty,
  } = props;
  const scroller = useRef<HTMLDivElement>(null);
  const [view, setView] = useState({ first: 0, count: 40, height: ROW_HEIGHTS.wide });
  /** The row to focus once it is rendered. */
  const pendingFocus = useRef<number | undefined>(undefined);
  /** The heights of the rows that have been rendered, by key. */
  const [heights, setHeights] = useState<ReadonlyMap<string, number>>(new Map());
  const offsets = useMemo(
    () => offsetsOf(rows.map((row) => heights.get(keyOf(row)) ?? view.height)),
    [rows, heights, view.height],
  );
  const measure = (): void => {
    const { current } = scroller;
    if (!current) return;
    const height = matchMedia(NARROW_QUERY).matches ? ROW_HEIGHTS.narrow : ROW_HEIGHTS.wide;
    // Quantised, to avoid a render for every scrolled pixel.
    const { scrollTop } = current;
    const top = offsets.findLastIndex((offset) => offset <= scrollTop);
    const first = Math.max(0, Math.floor(top / OVERSCAN) * OVERSCAN - OVERSCAN);
    const count = Math.ceil(current.clientHeight / height) + 3 * OVERSCAN;
    setView((previous) =>
      previous.first === first && previous.count === count && previous.height === height
        ? previous
        : { first, count, height },
    );
  };
  const [size, setSize] = useState("");
  useLayoutEffect(() => {
    const observer = new ResizeObserver(([entry]) =>
      setSize(`${entry?.contentRect.width ?? 0} ${entry?.contentRect.height ?? 0}`),
    );
    if (scroller.current) observer.observe(scroller.current);
    return () => observer.disconnect();
  }, []);
  useLayoutEffect(measure, [size, offsets]);
  const { count, height } = view;
  // The rows may have become fewer since the last scroll.
  const first = view.first < rows.length ? view.first : 0;
  const end = Math.min(rows.length, first + count);
  useLayoutEffect(() => {
    const elements = scroller.current?.querySelectorAll(".body > [role=row]") ?? [];
    const changed = rows.slice(first, end).flatMap((row, offset): [string, number][] => {
      const actual = elements[offset]?.getBoundingClientRect().height;
      // A hidden table has no heights.
      const isKnown = !actual || Math.abs(actual - (heights.get(keyOf(row)) ?? height)) < 0.5;
      return isKnown ? [] : [[keyOf(row), actual]];
    });
    if (!changed.length) return;
    const keys = new Set(rows.map(keyOf));
    setHeights(new Map([...[...heights].filter(([key]) => keys.has(key)), ...changed]));
  }, [rows, columns, view, size]);
  const [focused, setFocused] = useState(0);
  // Roving tabindex: only one row is a tab stop, and arrow keys move between rows.
  const firstVisible = first && first + 2 * OVERSCAN;
  const tabStop =
    focused >= firstVisible && focused < end ? focused : Math.min(firstVisible, end - 1);
  useEffect(() => {
    if (end >= rows.length && rows.length < total) onEndReached?.();
  }, [end, rows.length, total]);
  useLayoutEffect(() => {
    if (pendingFocus.current === undefined) return;
    const row = scroller.current?.querySelector(`[aria-rowindex="${pendingFocus.current + 2}"]`);
    row?.querySelector("a")?.focus({ preventScroll: true });
    // Its place was only estimated.
    row?.scrollIntoView({ block: "nearest" });
    pendingFocus.current = undefined;
  });
  const handleKeyDown = (event: KeyboardEvent): void => {
    const { current } = scroller;
    const from =
      Number(
        (event.target as HTMLElement).closest("[aria-rowindex]")?.getAttribute("aria-rowindex"),
      ) - 2;
    const page = Math.floor((current?.clientHeight ?? 0) / height) - 2;
    const step = {
      ArrowDown: 1,
      ArrowUp: -1,
      PageDown: page,
      PageUp: -page,
      Home: -Infinity,
      End: Infinity,
    }[event.key];
    if (!current || step === undefined || !(from >= 0) || !hrefOf) return;
    event.preventDefault();
    const to = Math.min(rows.length - 1, Math.max(0, from + step));
    const [above, below] = [
      offsets[to] ?? 0,
      (offsets[to + 1] ?? 0) + height - current.clientHeight,
    ];
    current.scrollTop = Math.min(above, Math.max(below, current.scrollTop));
    pendingFocus.current = to;
    measure();
    const row = rows[to];
    if (selected !== undefined && row !== undefined) navigate(hrefOf(row), { replace: true });
    else setView((previous) => ({ ...previous }));
  };
  const template = columns.map((column) => `minmax(0, ${column.width ?? "1fr"})`).join(" ");
  const cellClass = (column: Column<Row>): string =>
    `${column.isNumber ? "number" : ""} at-${column.narrow ?? "none"}`;
  return (
    <div
      class="table"
      role="table"
      aria-label={label}
      aria-rowcount={total + 1}
      ref={scroller}
      onScroll={measure}
      onKeyDown={handleKeyDown}
      {...(!hrefOf && { tabIndex: 0 })}
      style={{ "--columns": template }}
    >
      <div role="rowgroup" class="head">
        <div role="row" aria-rowindex={1}>
          {columns.map((column) => {
            const isSortColumn = sort?.column === column.name;
            return (
              <div
                key={column.name}
                role="columnheader"
                class={cellClass(column)}
                {...(isSortColumn && {
                  "aria-sort": sort.isDescending ? "descending" : "ascending",
                })}
              >
                {column.value && onSort ? (
                  <button
                    type="button"
                    onClick={() =>
                      // Numeric columns sort descending first.
                      onSort({
                        column: column.name,
                        isDescending: isSortColumn ? !sort.isDescending : column.isNumber === true,
                      })
                    }
                  >
                    {column.title}
                    {isSortColumn && (
                      <span aria-hidden="true">{sort.isDescending ? " ↓" : " ↑"}</span>
                    )}
                  </button>
                ) : (
                  column.title
                )}
              </div>
            );
          })}
        </div>
      </div>
      {rows.length === 0 ? (
        <div role="rowgroup">
          <div role="row" class="none">
            <div role="cell">{empty}</div>
          </div>
        </div>
      ) : (
        <div
          role="rowgroup"
          class="body"
          style={{
            paddingTop: `${offsets[first] ?? 0}px`,
            paddingBottom: `${(offsets.at(-1) ?? 0) - (offsets[end] ?? 0)}px`,
          }}
        >
          {rows.slice(first, end).map((row, offset) => {
            const key = keyOf(row);
            const isOpen = key === selected;
            return (
              <div
                key={key}
                role="row"
                aria-rowindex={first + offset + 2}
                class={isOpen ? "open" : ""}
                onFocusIn={() => setFocused(first + offset)}
              >
                {columns.map((column, index) => (
                  <div
                    key={column.name}
                    role="cell"
                    class={cellClass(column)}
                    data-title={column.title}
                  >
                    {index === 0 && hrefOf ? (
                      <a
                        href={hrefOf(row)}
                        tabIndex={first + offset === tabStop ? 0 : -1}
                        {...(isOpen && { "aria-current": "true" })}
                      >
                        {column.cell(row)}
                      </a>
                    ) : (
                      column.cell(row)
                    )}
                  </div>
                ))}
              </div>
            );
          })}
        </div>
      )}
    </div>
  );
}

// A virtualised table: only visible rows are in the DOM. On phones each row takes two lines.

import { byName } from "../formats";
import type { ComponentChildren, VNode } from "preact";
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { navigate } from "../router";
import "./table.css";

export interface Column<Row> {
  name: string;
  title: string;
  cell: (row: Row) => ComponentChildren;
  /** The sort key. Columns without one are not sortable. */
  value?: (row: Row) => string | number | undefined;
  isNumber?: boolean;
  /** A width for `grid-template-columns`, such as `2fr` or `90px`; `1fr` by default. */
  width?: string;
  /** The column's slot on phones. Columns without one are hidden there. */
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
    const [x, y] = [value(a), value(b)];
    if (x === undefined || y === undefined)
      return Number(x === undefined) - Number(y === undefined);
    return (
      sign * (typeof x === "number" && typeof y === "number" ? x - y : byName(String(x), String(y)))
    );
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
/** As in table.css. */
const ROW_HEIGHTS = { wide: 35, narrow: 57 };
/** Extra rows rendered outside the viewport. */
const OVERSCAN = 12;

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
  const measure = (): void => {
    const { current } = scroller;
    if (!current) return;
    const height = matchMedia(NARROW_QUERY).matches ? ROW_HEIGHTS.narrow : ROW_HEIGHTS.wide;
    // Quantised, to avoid a render for every scrolled pixel.
    const first = Math.max(
      0,
      Math.floor(current.scrollTop / height / OVERSCAN) * OVERSCAN - OVERSCAN,
    );
    const count = Math.ceil(current.clientHeight / height) + 3 * OVERSCAN;
    setView((previous) =>
      previous.first === first && previous.count === count && previous.height === height
        ? previous
        : { first, count, height },
    );
  };
  useLayoutEffect(() => {
    const observer = new ResizeObserver(measure);
    if (scroller.current) observer.observe(scroller.current);
    return () => observer.disconnect();
  }, []);
  const { first, count, height } = view;
  const end = Math.min(rows.length, first + count);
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
    scroller.current
      ?.querySelector<HTMLElement>(`[aria-rowindex="${pendingFocus.current + 2}"] a`)
      ?.focus({ preventScroll: true });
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
    const [above, below] = [to * height, (to + 2) * height - current.clientHeight];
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
        <div role="rowgroup" class="body" style={{ height: `${rows.length * height}px` }}>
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
                style={{ top: `${(first + offset) * height}px` }}
              >
                {columns.map((column, index) => (
                  <div key={column.name} role="cell" class={cellClass(column)}>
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

// Fleet-wide machine listing with keyset pagination, so that machines joining or leaving do not
// shift the pages.

import type { Attributes, Json } from "../../api-types";
import { api } from "../../api";
import { Source } from "../../data";
import {
  runningMachine,
  machinesOf,
  regionsOf,
  asText,
  type Machine,
  type Zone,
} from "../../fleet/model";
import { sqlLiteral, quoteIdentifier } from "./filter";

/** Maximum number of machines in a page. */
export const PAGE_SIZE = 1000;
/** The page size when every region must return a full page, most of which is discarded. */
const FAN_OUT_PAGE_SIZE = 200;
/** Maximum number of doubtful machines fetched by name. */
const DOUBTFUL_MAX = 8;
/** Maximum length of a query, in bytes. */
const SQL_MAX = 768;
/** The alias of the sort key column. */
const SORT_KEY = "&key";

/** A running machine that a query found. */
export interface MachineRow extends Machine {
  /** An upper bound on the seconds since its last update. */
  maxAge?: number;
}

export interface Query {
  /** The zone to search. */
  zone: string;
  /** A condition in SQL. */
  condition?: string | undefined;
  /** An expression in SQL to sort by; without one, machines are sorted by region and name. */
  order?: { sql: string; isDescending: boolean } | undefined;
  /** Attributes to select. */
  attributes: readonly string[];
}

/** Where a page begins: at a region, or after a machine there. */
interface Cursor {
  zone: string;
  name?: string;
  /** The machine's sort key. */
  key?: Json;
}

interface Page {
  machines: MachineRow[];
  /** Undefined if this is the last page. */
  next: Cursor | undefined;
  /** Regions that did not answer. */
  silent: number;
}

export interface ListingResult {
  machines: readonly MachineRow[];
  /** Whether all pages are loaded. */
  isComplete: boolean;
  silent: number;
}

export const keyOf = ({ zone, name }: { zone: string; name: string }): string => `${zone}/${name}`;

export class Listing {
  /** The machines loaded so far. Only the visible page is refreshed. */
  readonly source: Source<ListingResult>;
  private readonly pages: Page[] = [];
  /** Doubtful machines, which the table shows first, whatever their page. */
  private doubtful: readonly MachineRow[] = [];
  private visiblePage = 0;
  private needsNextPage = true;

  /** `fleet` supplies each region's machine count. */
  constructor(
    private readonly query: Query,
    private readonly fleet: () => Zone | undefined,
  ) {
    this.source = new Source((signal) => this.load(signal), {
      intervalMs: 15_000,
      urgentEvents: ["history"],
    });
  }

  /** Loads the next page, if there is one. */
  loadMore(): void {
    if (this.needsNextPage || !this.pages.at(-1)?.next) return;
    this.needsNextPage = true;
    void this.source.reload();
  }

  /** Sets the index of the row in the middle of the viewport. */
  setVisibleRow(index: number): void {
    let remaining = index;
    const pageIndex = this.pages.findIndex((page) => (remaining -= page.machines.length) < 0);
    this.visiblePage = pageIndex < 0 ? Infinity : pageIndex;
  }

  private async load(signal: AbortSignal): Promise<ListingResult> {
    const { length } = this.pages;
    const index = this.needsNextPage ? length : Math.min(this.visiblePage, length - 1);
    const page = await this.fetchPage(this.pages[index - 1]?.next, signal);
    this.doubtful = await this.fetchDoubtful(signal);
    signal.throwIfAborted();
    const previous = this.pages[index];
    if (previous && this.query.order) keepOrder(page.machines, previous.machines);
    this.pages.splice(index, page.next ? 1 : Infinity, page);
    this.needsNextPage = false;
    return {
      machines: [...this.doubtful, ...this.pages.flatMap((item) => item.machines)],
      isComplete: !this.pages.at(-1)?.next,
      silent: Math.max(...this.pages.map((item) => item.silent)),
    };
  }

  private async fetchPage(from: Cursor | undefined, signal: AbortSignal): Promise<Page> {
    const { zone, condition, order, attributes } = this.query;
    const fleet = this.fleet();
    const isRangeScan = condition === undefined && !order;
    const end = isRangeScan && fleet ? endOfPage(fleet, from?.zone ?? "") : undefined;
    const limit = isRangeScan || (fleet?.total ?? 0) <= PAGE_SIZE ? PAGE_SIZE : FAN_OUT_PAGE_SIZE;
    const where = [
      condition,
      from && afterCursor(from, order),
      end === undefined ? undefined : `zone < ${sqlLiteral(end)}`,
    ].filter((item) => item !== undefined);
    const columns = selectList(attributes);
    const sql = [
      `SELECT ${columns}${order ? `, ${order.sql} AS "${SORT_KEY}"` : ""} FROM hosts`,
      where.length ? `WHERE ${where.join(" AND ")}` : "",
      `ORDER BY ${order ? `${orderByClause(order)}, ` : ""}zone, id LIMIT ${limit}`,
    ].join(" ");
    const { rows, cut, silent, age } = await api.hosts(sql, { zone }, signal);
    const last = rows.at(-1);
    const next =
      last && (cut || rows.length >= limit)
        ? cursorOf(last)
        : end === undefined
          ? undefined
          : { zone: end };
    // All machines of these regions may be gone.
    if (!rows.length && next) return this.fetchPage(next, signal);
    return { machines: rows.map((row) => toMachineRow(row, age)), next, silent };
  }

  /** Fetches remote doubtful machines; local ones are already loaded. */
  private async fetchDoubtful(signal: AbortSignal): Promise<MachineRow[]> {
    const { zone, condition, order, attributes } = this.query;
    const fleet = this.fleet();
    const names = (fleet && !order ? machinesOf(fleet) : [])
      .filter((machine) => machine.state === "doubtful" && machine.member === undefined)
      .slice(0, DOUBTFUL_MAX)
      .map((machine) => `zone = ${sqlLiteral(machine.zone)} AND id = ${sqlLiteral(machine.name)}`);
    const where = [`(${names.join(" OR ")})`, ...(condition === undefined ? [] : [condition])];
    const sql = `SELECT ${selectList(attributes)} FROM hosts WHERE ${where.join(" AND ")}`;
    if (!names.length || sql.length > SQL_MAX) return [];
    const { rows, age } = await api.hosts(sql, { zone }, signal);
    return rows.map((row) => toMachineRow(row, age));
  }
}

function selectList(attributes: readonly string[]): string {
  return ["id", "zone", ...attributes].map(quoteIdentifier).join(", ");
}

/** `age` is that of the stalest row in the response. */
function toMachineRow(row: Attributes, age: number): MachineRow {
  return { ...runningMachine(asText(row.zone) ?? "", row), maxAge: Math.ceil(age) };
}

function cursorOf(row: Attributes): Cursor {
  return { zone: asText(row.zone) ?? "", name: asText(row.id) ?? "", key: row[SORT_KEY] ?? null };
}

/** Machines without a value come last. */
function orderByClause({ sql, isDescending }: { sql: string; isDescending: boolean }): string {
  return isDescending ? `${sql} DESC NULLS LAST` : `${sql} IS NULL, ${sql}`;
}

/** The SQL condition for all machines after a cursor. */
function afterCursor({ zone, name, key = null }: Cursor, order: Query["order"]): string {
  const zoneLiteral = sqlLiteral(zone);
  // The separate first comparison lets agents prune regions.
  const isLater =
    name === undefined
      ? `zone >= ${zoneLiteral}`
      : `zone >= ${zoneLiteral} AND (zone > ${zoneLiteral} OR id > ${sqlLiteral(name)})`;
  if (!order) return isLater;
  const { sql, isDescending } = order;
  if (key === null) return `${sql} IS NULL AND ${isLater}`;
  const value = sqlLiteral(key);
  return `(${sql} ${isDescending ? "<" : ">"} ${value} OR ${sql} IS NULL OR ${sql} = ${value} AND ${isLater})`;
}

/**
 * The exclusive end region of a page that starts at `from`, so that later regions are not queried.
 * Undefined if all remaining regions fit.
 */
export function endOfPage(fleet: Zone, from: string): string | undefined {
  const regions = regionsOf(fleet)
    .filter((zone) => zone.path >= from)
    .sort((a, b) => (a.path < b.path ? -1 : 1));
  let sum = 0;
  return regions.find((zone, index) => (sum += zone.total) > PAGE_SIZE && index > 0)?.path;
}

/** Preserves the previous order, so that nothing moves under the pointer. New machines go last. */
function keepOrder(machines: MachineRow[], previous: readonly MachineRow[]): void {
  const positions = new Map(previous.map((machine, index) => [keyOf(machine), index]));
  const positionOf = (machine: MachineRow): number =>
    positions.get(keyOf(machine)) ?? previous.length;
  machines.sort((a, b) => positionOf(a) - positionOf(b));
}

// Runs a query. Host queries go to /v1/query, which filters and sorts in each region. Queries that
// it rejects fall back to the SQL engine that also serves psql.

import type { Attributes, HostsResponse, SqlResult } from "../../api-types";
import { api, ApiError, csvUrl } from "../../api";
import { formatCount, pluralise, formatSpan } from "../../units";
import { formatValue } from "../../values";
import type { Schema } from "./complete";

export interface Result {
  columns: string[];
  rows: Attributes[];
  /** What a row is. */
  noun: "machine" | "row";
  /** Its size and its duration. */
  summary: string;
  /** What is missing from it, and the agent's hints. */
  notices: string[];
  csvUrl: string;
}

/** A query travels in a URL, and the agent reads none beyond 64 KiB. */
const ENCODED_MAX = 60_000;

const isBadRequest = (error: unknown): error is ApiError =>
  error instanceof ApiError && error.status === 400;

export async function runQuery(sql: string, signal: AbortSignal): Promise<Result> {
  if (encodeURIComponent(sql).length > ENCODED_MAX)
    throw new Error("The query is too long for the console, and was not run: use psql.");
  const startedAt = performance.now();
  const elapsed = (): string => `${((performance.now() - startedAt) / 1000).toFixed(1)} s`;
  let hostsError: ApiError;
  try {
    return fromHosts(sql, await api.hosts(sql, {}, signal), elapsed());
  } catch (error) {
    if (!isBadRequest(error)) throw error;
    hostsError = error;
  }
  try {
    return fromSql(sql, await api.sql(sql, signal), elapsed());
  } catch (error) {
    if (!isBadRequest(error) || !/\bfrom\s+hosts\b/i.test(sql)) throw error;
    // Either dialect may have been meant.
    throw new ApiError(400, `${error.message} (as a query for hosts: ${hostsError.message})`);
  }
}

function fromHosts(
  sql: string,
  { columns, rows, age, asked, silent, cut, whole, warning, notices = [] }: HostsResponse,
  elapsed: string,
): Result {
  const oldest = rows.length ? `, none older than ${formatSpan(Math.max(1, Math.ceil(age)))}` : "";
  const notes = warning === undefined ? [...notices] : [warning, ...notices];
  if (silent)
    notes.push(
      `${formatCount(silent)} of ${pluralise(asked, "zone")} did not answer: their machines are missing`,
    );
  if (cut) notes.push("Some machines are missing, since an answer was too long: add a LIMIT");
  return {
    columns,
    rows,
    noun: "machine",
    summary: `${pluralise(rows.length, "machine")}, ${elapsed}${oldest}`,
    notices: notes,
    csvUrl: csvUrl("query", sql, !whole),
  };
}

function fromSql(sql: string, result: SqlResult, elapsed: string): Result {
  // A join may repeat a column's name.
  const columns = result.columns.map((name, index, all) =>
    all.indexOf(name) === index ? name : `${name} (${index + 1})`,
  );
  const rows = result.rows.map((row) =>
    Object.fromEntries(columns.map((name, index) => [name, row[index] ?? null])),
  );
  const notes = [...result.warnings];
  if (result.truncated) notes.push("The result is truncated: narrow the query, or use psql");
  return {
    columns,
    rows,
    noun: "row",
    summary: `${pluralise(rows.length, "row")}, ${elapsed}`,
    notices: notes,
    csvUrl: csvUrl("sql", sql, notes.length > 0),
  };
}

/** Reads the tables and their columns from the catalogue. */
export async function loadSchema(signal: AbortSignal): Promise<Schema> {
  const { rows } = await api.sql(
    "SELECT table_name, column_name FROM information_schema.columns "
      + "WHERE table_schema = 'public' ORDER BY table_name, ordinal_position",
    signal,
  );
  const schema = new Map<string, string[]>();
  for (const [table = "", column = ""] of rows.map((row) => row.map(formatValue)))
    schema.set(table, [...(schema.get(table) ?? []), column]);
  return schema;
}

// Runs a query. Host queries go to /v1/query, which filters and sorts in each region. Queries that
// it rejects fall back to the SQL engine that also serves psql.

import type { Attributes, HostsResponse, SqlResult } from "../../api-types";
import { api, ApiError } from "../../api";
import { formatCount, pluralise, formatValue, formatDuration } from "../../units";
import type { Schema } from "./complete";

export interface Result {
  columns: string[];
  rows: Attributes[];
  /** What a row is. */
  noun: "machine" | "row";
  /** Its size, its duration, and what is missing from it. */
  summary: string;
}

const isBadRequest = (error: unknown): error is ApiError =>
  error instanceof ApiError && error.status === 400;

export async function runQuery(sql: string, signal: AbortSignal): Promise<Result> {
  const startedAt = performance.now();
  const elapsed = (): string => `${((performance.now() - startedAt) / 1000).toFixed(1)} s`;
  let hostsError: ApiError;
  try {
    return fromHosts(await api.hosts(sql, {}, signal), elapsed());
  } catch (error) {
    if (!isBadRequest(error)) throw error;
    hostsError = error;
  }
  try {
    return fromSql(await api.sql(sql, signal), elapsed());
  } catch (error) {
    if (!isBadRequest(error) || !/\bfrom\s+hosts\b/i.test(sql)) throw error;
    // Either dialect may have been meant.
    throw new ApiError(400, `${error.message} (as a query for hosts: ${hostsError.message})`);
  }
}

function fromHosts(
  { columns, rows, age, asked, silent, cut }: HostsResponse,
  elapsed: string,
): Result {
  const oldest = rows.length
    ? `, none older than ${formatDuration(Math.max(1, Math.ceil(age)))}`
    : "";
  const notes = [`${pluralise(rows.length, "machine")}, ${elapsed}${oldest}`];
  if (silent)
    notes.push(
      `${formatCount(silent)} of ${pluralise(asked, "zone")} did not answer: their machines are missing`,
    );
  if (cut) notes.push("Some machines are missing, since an answer was too long: add a LIMIT");
  return { columns, rows, noun: "machine", summary: notes.join(". ") };
}

function fromSql(result: SqlResult, elapsed: string): Result {
  // A join may repeat a column's name.
  const columns = result.columns.map((name, index, all) =>
    all.indexOf(name) === index ? name : `${name} (${index + 1})`,
  );
  const rows = result.rows.map((row) =>
    Object.fromEntries(columns.map((name, index) => [name, row[index] ?? null])),
  );
  const notes = [`${pluralise(rows.length, "row")}, ${elapsed}`, ...result.warnings];
  if (result.truncated) notes.push("The result is truncated: narrow the query, or use psql");
  return { columns, rows, noun: "row", summary: notes.join(". ") };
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

// Runs a query. Queries for hosts go to /v1/query, which filters and sorts them in each region.
// What that refuses goes to the SQL engine that also serves psql.

import type { Attributes, Hosts, SqlResult } from "../../answers";
import { api, Problem } from "../../api";
import { count, several, shown, span } from "../../units";
import type { Schema } from "./complete";

export interface Result {
  columns: string[];
  rows: Attributes[];
  /** What a row is. */
  noun: "machine" | "row";
  /** Its size, its duration, and what is missing from it. */
  summary: string;
}

const isRefusal = (error: unknown): error is Problem =>
  error instanceof Problem && error.status === 400;

export async function run(sql: string, stop: AbortSignal): Promise<Result> {
  const begun = performance.now();
  const elapsed = (): string => `${((performance.now() - begun) / 1000).toFixed(1)} s`;
  let refusal: Problem;
  try {
    return fromHosts(await api.hosts(sql, {}, stop), elapsed());
  } catch (error) {
    if (!isRefusal(error)) throw error;
    refusal = error;
  }
  try {
    return fromSql(await api.sql(sql, stop), elapsed());
  } catch (error) {
    if (!isRefusal(error) || !/\bfrom\s+hosts\b/i.test(sql)) throw error;
    // Either dialect may have been meant.
    throw new Problem(400, `${error.message} (as a query for hosts: ${refusal.message})`);
  }
}

function fromHosts({ columns, rows, age, asked, silent, cut }: Hosts, elapsed: string): Result {
  const oldest = rows.length ? `, none older than ${span(Math.max(1, Math.ceil(age)))}` : "";
  const notes = [`${several(rows.length, "machine")}, ${elapsed}${oldest}`];
  if (silent)
    notes.push(
      `${count(silent)} of ${several(asked, "zone")} did not answer: their machines are missing`,
    );
  if (cut) notes.push("Some machines are missing, since an answer was too long: add a LIMIT");
  return { columns, rows, noun: "machine", summary: notes.join(". ") };
}

function fromSql(result: SqlResult, elapsed: string): Result {
  // A join may repeat a column's name.
  const columns = result.columns.map((name, at, all) =>
    all.indexOf(name) === at ? name : `${name} (${at + 1})`,
  );
  const rows = result.rows.map((row) =>
    Object.fromEntries(columns.map((name, at) => [name, row[at] ?? null])),
  );
  const notes = [`${several(rows.length, "row")}, ${elapsed}`, ...result.warnings];
  if (result.truncated) notes.push("The result is truncated: narrow the query, or use psql");
  return { columns, rows, noun: "row", summary: notes.join(". ") };
}

/** Reads the tables and their columns from the catalogue. */
export async function loadSchema(stop: AbortSignal): Promise<Schema> {
  const { rows } = await api.sql(
    "SELECT table_name, column_name FROM information_schema.columns "
      + "WHERE table_schema = 'public' ORDER BY table_name, ordinal_position",
    stop,
  );
  const schema = new Map<string, string[]>();
  for (const [table = "", column = ""] of rows.map((row) => row.map(shown)))
    schema.set(table, [...(schema.get(table) ?? []), column]);
  return schema;
}

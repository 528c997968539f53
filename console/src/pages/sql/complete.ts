// SQL autocompletion.

import type { Attributes } from "../../api-types";
import { formatValue } from "../../values";

export interface Suggestion {
  /** What is inserted. */
  text: string;
  /** A description or an example. */
  hint: string;
}

export interface Completion {
  /** The part of the query that a suggestion replaces. */
  from: number;
  to: number;
  suggestions: readonly Suggestion[];
}

/** The names of columns, by table. */
export type Schema = ReadonlyMap<string, readonly string[]>;

const SUGGESTIONS_MAX = 50;
const EXAMPLE_MAX = 40;
const TABLES: readonly Suggestion[] = [{ text: "hosts", hint: "all machines" }];
/** Keywords that must be quoted when used as column names. */
const RESERVED = new Set(
  (
    "all and as asc between by case desc distinct else end from group having in is join like limit "
    + "not or order select then union when where"
  ).split(" "),
);
const KEYWORDS: readonly Suggestion[] = [
  ["SELECT", "columns to show"],
  ["FROM hosts", "all machines"],
  ["FROM", "any table"],
  ["JOIN", "another table"],
  ["GROUP BY", "a row for each value"],
  ["WHERE", "a condition"],
  ["ORDER BY", "the order"],
  ["DESC", "the highest first"],
  ["NULLS LAST", "missing values at the end"],
  ["LIMIT", "the most rows"],
  ["AS", "a name"],
  ["AND", "both"],
  ["OR", "one of both"],
  ["NOT", "the opposite"],
  ["IN", "one of a list"],
  ["LIKE", "a text with % and _"],
  ["BETWEEN", "a range"],
  ["IS NULL", "is missing"],
  ["IS NOT NULL", "is there"],
  ["ABS(", "without its sign"],
  ["CAST(", "another type: CAST(x AS TEXT)"],
  ["COALESCE(", "the first that is there"],
  ["CONTAINS(", "whether a text or list has it"],
  ["ELEMENT(", "an item of a list"],
  ["GREATEST(", "the greatest of several"],
  ["LEAST(", "the least of several"],
  ["LENGTH(", "characters or items"],
  ["LOWER(", "in small letters"],
  ["ROUND(", "rounded: ROUND(x, 2)"],
  ["STARTS_WITH(", "whether a text begins so"],
  ["SUBSTR(", "a part of a text"],
  ["UPPER(", "in capital letters"],
].map(([text = "", hint = ""]) => ({ text, hint }));

/** A name, in quotes if it needs them. */
export function identifier(name: string): string {
  return /^[a-z_][a-z0-9_.]*$/.test(name) && !RESERVED.has(name) ? name : `"${name}"`;
}

/** The columns of the tables that a query names; those of `hosts` until it names one. */
function columnsIn(
  sql: string,
  hostColumns: readonly Suggestion[],
  schema: Schema,
): readonly Suggestion[] {
  const matches = [...sql.toLowerCase().matchAll(/\b(?:from|join)\s+"?([\w/.-]+)/g)].flatMap(
    ([, table = ""]) =>
      table === "hosts"
        ? hostColumns
        : (schema.get(table) ?? []).map((column) => ({
            text: identifier(column),
            hint: `in ${table}`,
          })),
  );
  return matches.length
    ? [...new Map(matches.map((column) => [column.text, column])).values()]
    : hostColumns;
}

function tablesOf(schema: Schema): Suggestion[] {
  const others = [...schema].filter(([table]) => table !== "hosts");
  return [
    ...TABLES,
    ...others.map(([table, names]) => ({
      text: identifier(table),
      hint: names.slice(0, 3).join(", "),
    })),
  ];
}

/** The columns of `hosts`, with example values from these rows. */
export function columnsOf(rows: readonly Attributes[]): Suggestion[] {
  const examples = new Map<string, string>();
  for (const row of rows) {
    for (const [name, value] of Object.entries(row)) {
      if (!name.startsWith("&") && !examples.has(name)) examples.set(name, formatValue(value));
    }
  }
  return [...examples]
    .sort(([a], [b]) => a.localeCompare(b))
    .map(([name, example]) => ({
      text: identifier(name),
      hint: `such as ${example.slice(0, EXAMPLE_MAX)}`,
    }));
}

/**
 * Completes the word before the caret, which may be empty if `isExplicit`. Nothing is suggested
 * inside words, strings or comments.
 */
export function complete(
  sql: string,
  caret: number,
  hostColumns: readonly Suggestion[],
  isExplicit = false,
  schema: Schema = new Map(),
): Completion | undefined {
  const before = sql
    .slice(0, caret)
    .replace(/'(?:[^']|'')*'|"[^"]*"|--.*\n|\/\*[^]*?\*\//g, (item) => " ".repeat(item.length));
  if (/'|--|\/\*/.test(before) || /^\w/.test(sql.slice(caret))) return undefined;
  const [prefix = ""] = /"?[\w.]*$/.exec(before) ?? [];
  if ((prefix === "" && !isExplicit) || /^\d/.test(prefix)) return undefined;
  const from = caret - prefix.length;
  const [previous = ""] = /\w*\s*$/.exec(before.slice(0, from)) ?? [];
  const keyword = previous.trim().toUpperCase();
  // A new name follows, or a number.
  if (keyword === "AS" || keyword === "LIMIT") return undefined;
  const columns = columnsIn(sql, hostColumns, schema);
  const candidates =
    keyword === "FROM" || keyword === "JOIN"
      ? tablesOf(schema)
      : prefix.startsWith('"')
        ? columns
        : [...columns, ...KEYWORDS];
  const normalise = (text: string): string => text.toLowerCase().replaceAll('"', "");
  const word = normalise(prefix);
  // Substring matching applies only to columns, whose names are less familiar.
  const matches = candidates
    .map((suggestion) => ({ suggestion, index: normalise(suggestion.text).indexOf(word) }))
    .filter(
      ({ suggestion, index }) =>
        index === 0 || (index > 0 && word.length > 1 && columns.includes(suggestion)),
    )
    .sort((a, b) => Math.min(1, a.index) - Math.min(1, b.index))
    .map(({ suggestion }) => suggestion);
  // No suggestions for a complete word, so that Enter inserts a newline.
  if (!matches.length || matches.some(({ text }) => normalise(text) === word)) return undefined;
  return { from, to: caret, suggestions: matches.slice(0, SUGGESTIONS_MAX) };
}

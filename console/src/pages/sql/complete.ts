// Suggestions for a query, while one types it.

import type { Attributes } from "../../answers";
import { shown } from "../../units";

export interface Suggestion {
  /** What is inserted. */
  text: string;
  /** What it is, or an example. */
  says: string;
}

export interface Completion {
  /** The part of the query that a suggestion replaces. */
  from: number;
  to: number;
  suggestions: readonly Suggestion[];
}

/** The names of columns, by table. */
export type Schema = ReadonlyMap<string, readonly string[]>;

const MOST = 50;
const EXAMPLE_MAX = 40;
const TABLES: readonly Suggestion[] = [{ text: "hosts", says: "all machines" }];
/** Words that are columns only in quotes. */
const RESERVED = new Set(
  (
    "all and as asc between by case desc distinct else end from group having in is join like limit "
    + "not or order select then union when where"
  ).split(" "),
);
const WORDS: readonly Suggestion[] = [
  ["SELECT", "columns to show"],
  ["FROM hosts", "all machines"],
  ["FROM", "any table"],
  ["JOIN", "another table"],
  ["GROUP BY", "a row for each value"],
  ["WHERE", "a condition"],
  ["ORDER BY", "the order"],
  ["DESC", "the highest first"],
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
].map(([text = "", says = ""]) => ({ text, says }));

/** A name, in quotes if it needs them. */
export function identifier(name: string): string {
  return /^[a-z_][a-z0-9_.]*$/.test(name) && !RESERVED.has(name) ? name : `"${name}"`;
}

/** The columns of the tables that a query names; those of `hosts` until it names one. */
function columnsIn(
  sql: string,
  ofHosts: readonly Suggestion[],
  schema: Schema,
): readonly Suggestion[] {
  const found = [...sql.toLowerCase().matchAll(/\b(?:from|join)\s+"?([\w/.-]+)/g)].flatMap(
    ([, table = ""]) =>
      table === "hosts"
        ? ofHosts
        : (schema.get(table) ?? []).map((it) => ({ text: identifier(it), says: `in ${table}` })),
  );
  return found.length ? [...new Map(found.map((it) => [it.text, it])).values()] : ofHosts;
}

function tablesOf(schema: Schema): Suggestion[] {
  const others = [...schema].filter(([table]) => table !== "hosts");
  return [
    ...TABLES,
    ...others.map(([table, names]) => ({
      text: identifier(table),
      says: names.slice(0, 3).join(", "),
    })),
  ];
}

/** Columns of `hosts` with a value that one of these rows has. */
export function columnsOf(rows: readonly Attributes[]): Suggestion[] {
  const examples = new Map<string, string>();
  for (const row of rows) {
    for (const [name, value] of Object.entries(row)) {
      if (!name.startsWith("&") && !examples.has(name)) examples.set(name, shown(value));
    }
  }
  return [...examples]
    .sort(([a], [b]) => a.localeCompare(b))
    .map(([name, example]) => ({
      text: identifier(name),
      says: `such as ${example.slice(0, EXAMPLE_MAX)}`,
    }));
}

/**
 * Suggests how the word before the caret may go on; `isAsked` also without a word. Nothing is
 * suggested within words, texts and comments.
 */
export function complete(
  sql: string,
  caret: number,
  ofHosts: readonly Suggestion[],
  isAsked = false,
  schema: Schema = new Map(),
): Completion | undefined {
  const before = sql
    .slice(0, caret)
    .replace(/'(?:[^']|'')*'|"[^"]*"|--.*\n|\/\*[^]*?\*\//g, (it) => " ".repeat(it.length));
  if (/'|--|\/\*/.test(before) || /^\w/.test(sql.slice(caret))) return undefined;
  const [typed = ""] = /"?[\w.]*$/.exec(before) ?? [];
  if ((typed === "" && !isAsked) || /^\d/.test(typed)) return undefined;
  const from = caret - typed.length;
  const [former = ""] = /\w*\s*$/.exec(before.slice(0, from)) ?? [];
  const after = former.trim().toUpperCase();
  // A new name follows, or a number.
  if (after === "AS" || after === "LIMIT") return undefined;
  const columns = columnsIn(sql, ofHosts, schema);
  const known =
    after === "FROM" || after === "JOIN"
      ? tablesOf(schema)
      : typed.startsWith('"')
        ? columns
        : [...columns, ...WORDS];
  const bare = (text: string): string => text.toLowerCase().replaceAll('"', "");
  const word = bare(typed);
  // Parts of words are found only in columns, which people know less well.
  const found = known
    .map((it) => ({ it, at: bare(it.text).indexOf(word) }))
    .filter(({ it, at }) => at === 0 || (at > 0 && word.length > 1 && columns.includes(it)))
    .sort((a, b) => Math.min(1, a.at) - Math.min(1, b.at))
    .map(({ it }) => it);
  // A whole word is done: Enter then begins a new line.
  if (!found.length || found.some(({ text }) => bare(text) === word)) return undefined;
  return { from, to: caret, suggestions: found.slice(0, MOST) };
}

// The filter's text: words, comparisons such as `role=db`, or a condition in SQL.

import type { Json } from "../../answers";
import type { Machine } from "../../fleet/model";

export interface Condition {
  /** For agents; undefined if all machines match. */
  sql?: string;
  /**
   * Tests a machine of which no agent has a row any more. Undefined for a condition in SQL, which
   * only agents understand.
   */
  matches?: (machine: Machine) => boolean;
}

interface Term {
  sql: string;
  matches: (machine: Machine) => boolean;
}

const COMPARISON = /^([a-z_][\w.]*)\s*(!=|<=|>=|=|<|>)\s*([^\s'"()<>=!,]+)(?=\s|$)/i;
const WORD = /^[^\s'"()<>=!,]+(?=\s|$)/;
/** Words that only a condition in SQL has. */
const OF_SQL = /^(and|between|in|is|like|not|or)$/i;
const NUMBER = /^-?\d+(\.\d+)?$/;
/** Names that the page shows, and the attributes behind them. */
const ATTRIBUTES: Readonly<Record<string, string>> = { name: "id", machine: "id", region: "zone" };

/** A value as agents read it in SQL. Lists have no order, so they count as none. */
export function literal(value: Json): string {
  if (typeof value === "string") return `'${value.replaceAll("'", "''")}'`;
  const isPlain = typeof value === "number" || typeof value === "boolean";
  return isPlain ? String(value).toUpperCase() : "NULL";
}

/** An attribute's name as agents read it in SQL. */
export function quoted(name: string): string {
  return `"${name.toLowerCase().replaceAll('"', "")}"`;
}

/** Understands what is typed. */
export function conditionOf(typed: string): Condition {
  const text = typed.trim();
  const terms = termsOf(text);
  // A comment in the text ends with its line.
  if (!terms) return { sql: `(${text}\n)` };
  return {
    ...(terms.length > 0 && { sql: terms.map((it) => it.sql).join(" AND ") }),
    matches: (machine) => terms.every((it) => it.matches(machine)),
  };
}

/** The words and comparisons of a text; undefined if it has anything else. */
function termsOf(text: string): Term[] | undefined {
  const terms: Term[] = [];
  for (let rest = text; rest !== "";) {
    const comparison = COMPARISON.exec(rest);
    const [taken] = comparison ?? WORD.exec(rest) ?? [];
    if (taken === undefined || OF_SQL.test(taken)) return undefined;
    const [, name = "", sign = "", value = ""] = comparison ?? [];
    const isOrder = sign.startsWith("<") || sign.startsWith(">");
    // `load > cpus` compares two attributes.
    if (isOrder && !NUMBER.test(value)) return undefined;
    terms.push(
      !comparison
        ? word(taken.toLowerCase())
        : isOrder
          ? order(name.toLowerCase(), sign, Number(value))
          : equality(name.toLowerCase(), sign === "=", value),
    );
    rest = rest.slice(taken.length).trimStart();
  }
  return terms;
}

/** A part of a machine's name, host name or region. */
function word(part: string): Term {
  const wanted = literal(part);
  return {
    sql:
      `(CONTAINS(LOWER(id), ${wanted}) OR CONTAINS(zone, ${wanted}) `
      + `OR CONTAINS(LOWER(hostname), ${wanted}))`,
    matches: ({ name, zone, attributes: { hostname } }) =>
      [name, zone, hostname].some(
        (it) => typeof it === "string" && it.toLowerCase().includes(part),
      ),
  };
}

function order(name: string, sign: string, bound: number): Term {
  return {
    sql: `${quoted(name)} ${sign} ${bound}`,
    matches: ({ attributes }) => {
      const value = attributes[name];
      if (typeof value !== "number") return false;
      if (value === bound) return sign.endsWith("=");
      return value < bound === sign.startsWith("<");
    },
  };
}

function equality(shown: string, isEqual: boolean, value: string): Term {
  const name = ATTRIBUTES[shown] ?? shown;
  const values: [string, Json][] = [[name, value]];
  if (NUMBER.test(value)) values.push([name, Number(value)]);
  if (value === "true" || value === "false") values.push([name, value === "true"]);
  // The column "Machine" shows the host name of a machine without a name.
  if (ATTRIBUTES[shown] === "id") values.push(["hostname", value]);
  // The column "Version" shows what the agent says of itself.
  if (name === "version") values.push(["agent", `spinglass ${value}`]);
  const any = values.map(([of, it]) => `${quoted(of)} = ${literal(it)}`).join(" OR ");
  return {
    sql: isEqual ? `(${any})` : `NOT COALESCE(${any}, FALSE)`,
    matches: ({ name: id, zone, attributes }) => {
      const row = { ...attributes, id, zone };
      return values.some(([of, it]) => row[of as keyof typeof row] === it) === isEqual;
    },
  };
}

// Parses the filter: words, comparisons such as `role=db`, or a SQL condition.

import type { Attributes, Json } from "../../api-types";
import type { Machine } from "../../fleet/model";
import { compareNumbers, formatValue, isNumber, parseValue } from "../../values";

export interface Condition {
  /** The server-side condition; undefined if all machines match. */
  sql?: string;
  /**
   * The client-side predicate, for machines that no longer have a row. Undefined for raw SQL, which
   * only agents can evaluate.
   */
  matches?: (machine: Machine) => boolean;
}

interface Term {
  sql: string;
  matches: (machine: Machine) => boolean;
}

const COMPARISON = /^([a-z_][\w.]*)\s*(!=|<=|>=|=|<|>)\s*([^\s'"()<>=!,]+)(?=\s|$)/i;
const WORD = /^[^\s'"()<>=!,]+(?=\s|$)/;
/** Keywords that mark the input as raw SQL. */
const SQL_KEYWORD = /^(and|between|in|is|like|not|or)$/i;
const NUMBER = /^-?\d+(\.\d+)?$/;
/** Maps displayed column names to attributes. */
const ALIASES: Readonly<Record<string, string>> = { name: "id", machine: "id", region: "zone" };

/** Formats a SQL literal. Lists are not ordered, so they become NULL. */
export function sqlLiteral(value: Json): string {
  if (typeof value === "string") return `'${value.replaceAll("'", "''")}'`;
  return isNumber(value) || typeof value === "boolean" ? formatValue(value).toUpperCase() : "NULL";
}

/** Quotes an attribute name for SQL. */
export function quoteIdentifier(name: string): string {
  return `"${name.toLowerCase().replaceAll('"', "")}"`;
}

/** Parses the filter input. */
export function parseFilter(input: string): Condition {
  const text = input.trim();
  const terms = parseTerms(text);
  // The newline terminates any trailing SQL comment.
  if (!terms) return { sql: `(${text}\n)` };
  return {
    ...(terms.length > 0 && { sql: terms.map((term) => term.sql).join(" AND ") }),
    matches: (machine) => terms.every((term) => term.matches(machine)),
  };
}

/** The words and comparisons of a text; undefined if it has anything else. */
function parseTerms(text: string): Term[] | undefined {
  const terms: Term[] = [];
  for (let rest = text; rest !== "";) {
    const comparison = COMPARISON.exec(rest);
    const [token] = comparison ?? WORD.exec(rest) ?? [];
    if (token === undefined || SQL_KEYWORD.test(token)) return undefined;
    const [, name = "", operator = "", value = ""] = comparison ?? [];
    const isRange = operator.startsWith("<") || operator.startsWith(">");
    // `load > cpus` compares two attributes.
    if (isRange && !NUMBER.test(value)) return undefined;
    terms.push(
      !comparison
        ? substringTerm(token.toLowerCase())
        : isRange
          ? rangeTerm(name.toLowerCase(), operator, value)
          : equalityTerm(name.toLowerCase(), operator === "=", value),
    );
    rest = rest.slice(token.length).trimStart();
  }
  return terms;
}

/** Matches a substring of a machine's name, host name or region. */
function substringTerm(part: string): Term {
  const needle = sqlLiteral(part);
  return {
    sql:
      `(CONTAINS(LOWER(id), ${needle}) OR CONTAINS(zone, ${needle}) `
      + `OR CONTAINS(LOWER(hostname), ${needle}))`,
    matches: ({ name, zone, attributes: { hostname } }) =>
      [name, zone, hostname].some(
        (item) => typeof item === "string" && item.toLowerCase().includes(part),
      ),
  };
}

function rangeTerm(name: string, operator: string, bound: string): Term {
  return {
    sql: `${quoteIdentifier(name)} ${operator} ${bound}`,
    matches: ({ attributes }) => {
      const order = compareNumbers(attributes[name], bound);
      if (order === undefined) return false;
      if (order === 0) return operator.endsWith("=");
      return order < 0 === operator.startsWith("<");
    },
  };
}

function equalityTerm(field: string, isEqual: boolean, value: string): Term {
  const name = ALIASES[field] ?? field;
  const values: [string, Json][] = [[name, value]];
  const typed = parseValue(value);
  if (isNumber(typed) || typeof typed === "boolean") values.push([name, typed]);
  // The column "Machine" shows the host name of a machine without a name.
  if (ALIASES[field] === "id") values.push(["hostname", value]);
  // The column "Version" is derived from the `agent` attribute.
  if (name === "version") values.push(["agent", `spinglass ${value}`]);
  const any = values
    .map(([column, item]) => `${quoteIdentifier(column)} = ${sqlLiteral(item)}`)
    .join(" OR ");
  return {
    sql: isEqual ? `(${any})` : `NOT COALESCE(${any}, FALSE)`,
    matches: ({ name: id, zone, attributes }) => {
      const row: Attributes = { ...attributes, id, zone };
      const equals = ([column, item]: [string, Json]): boolean =>
        row[column] === item || compareNumbers(row[column], item) === 0;
      return values.some(equals) === isEqual;
    },
  };
}

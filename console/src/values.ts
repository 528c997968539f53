// Users' values: how they are read from JSON and from forms, shown, and compared. Nothing here
// changes a digit. The console's own measurements are rounded in units.ts.

import type { Json } from "./api-types";
import { byName } from "./formats";

/** JSON's access to source text, which the linter's TypeScript does not declare yet. */
const exactJson = JSON as unknown as {
  parse: (
    text: string,
    reviver: (key: string, value: unknown, context?: { source?: string }) => unknown,
  ) => unknown;
  rawJSON: (text: string) => unknown;
};

/** A number that JavaScript would print differently, such as `2.0` or an integer above 2^53. */
export class ExactNumber {
  constructor(readonly text: string) {}

  toJSON(): unknown {
    return exactJson.rawJSON(this.text);
  }
}

/** Parses JSON, and passes the characters of each number to `convert`. */
function parseWith(text: string, convert: (source: string) => Json): unknown {
  return exactJson.parse(text, (_, value, context) =>
    typeof value === "number" && context?.source !== undefined ? convert(context.source) : value,
  );
}

function toNumber(text: string): number | ExactNumber {
  return String(Number(text)) === text ? Number(text) : new ExactNumber(text);
}

/** The fields of the agent's responses that hold users' values. */
const VALUE_FIELDS: ReadonlySet<string> = new Set([
  "attributes",
  "fields",
  "headers",
  "summary",
  "yields",
]);

/** Parses a response of the agent. Users' values stay exact; other numbers are plain ones. */
export function parseResponse(text: string): unknown {
  return withPlainMeasurements(parseWith(text, toNumber));
}

function withPlainMeasurements(json: unknown): unknown {
  if (json instanceof ExactNumber) return Number(json.text);
  if (Array.isArray(json)) return json.map(withPlainMeasurements);
  if (typeof json !== "object" || json === null) return json;
  // A query's rows are values, unlike a zone's.
  const holdsValues = (name: string): boolean =>
    VALUE_FIELDS.has(name) || (name === "rows" && "columns" in json);
  return Object.fromEntries(
    Object.entries(json).map(([name, item]) => [
      name,
      holdsValues(name) ? item : withPlainMeasurements(item),
    ]),
  );
}

/**
 * Reads typed text by the rule of the command line. It becomes a number only if that prints back
 * with the same characters: `2.0` does, while `1.10` and `01234` stay text.
 */
export function parseValue(text: string): Json {
  if (text === "true" || text === "false") return text === "true";
  if (text === "null") return null;
  if (/^(0|-?[1-9]\d*)$/.test(text))
    return BigInt.asIntN(64, BigInt(text)) === BigInt(text) ? toNumber(text) : text;
  if (/^-?\d+\.\d+$/.test(text)) return text === printFloat(Number(text)) ? toNumber(text) : text;
  if (!text.startsWith("[")) return text;
  try {
    const list = parseWith(text, parseValue) as Json;
    return hasObject(list) ? text : list;
  } catch {
    return text;
  }
}

/** A float as the agent prints it; undefined if it would have an exponent there. */
function printFloat(value: number): string | undefined {
  const size = Math.abs(value);
  if (size >= 1e16 || (size > 0 && size < 1e-4)) return undefined;
  return Number.isInteger(value) ? `${value}.0` : String(value);
}

function hasObject(value: Json): boolean {
  if (Array.isArray(value)) return value.some(hasObject);
  return typeof value === "object" && value !== null && !isNumber(value);
}

/** A value as text, with all its digits. Lists are JSON, and null is empty. */
export function formatValue(value: Json | undefined): string {
  if (value === null || value === undefined) return "";
  if (typeof value === "string") return value;
  return value instanceof ExactNumber ? value.text : JSON.stringify(value);
}

export function isNumber(value: Json | undefined): value is number | ExactNumber {
  return typeof value === "number" || value instanceof ExactNumber;
}

const NUMERAL = /^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i;

/** The nearest number to a value that is one or spells one, for arithmetic and drawing. */
export function asNumber(value: Json | undefined): number | undefined {
  const plain = value instanceof ExactNumber ? value.text : value;
  const number = typeof plain === "string" && NUMERAL.test(plain) ? Number(plain) : plain;
  return typeof number === "number" && Number.isFinite(number) ? number : undefined;
}

/** Compares two values as numbers; undefined unless each is one or spells one. */
export function compareNumbers(a: Json | undefined, b: Json | undefined): number | undefined {
  const [x, y] = [asNumber(a), asNumber(b)];
  if (x === undefined || y === undefined) return undefined;
  if (x !== y || Math.abs(x) <= Number.MAX_SAFE_INTEGER) return Math.sign(x - y);
  // Large integers share their nearest number.
  const integer = (text: string): bigint => BigInt(/^[+-]?\d+$/.test(text) ? text : x);
  return Math.sign(Number(integer(formatValue(a)) - integer(formatValue(b))));
}

/** The order of a table's column: numbers first, then the other values by name. */
export function compareValues(a: Json, b: Json): number {
  const rank = (value: Json): number => Number(asNumber(value) === undefined);
  return compareNumbers(a, b) ?? (rank(a) - rank(b) || byName(formatValue(a), formatValue(b)));
}

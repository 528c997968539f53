// The part of the agent's SQL that pages use: queries for hosts, summary functions and conditions
// on headers.

import type { Attributes, Json } from "../src/api-types";

export class SqlError extends Error {}

/** An expression's value for a row; aggregates take all rows. */
type Expression = (row: Attributes, rows: readonly Attributes[]) => Json;

const TOKEN =
  /\s*(?:(\d+(?:\.\d+)?(?:e[+-]?\d+)?)|'((?:[^']|'')*)'|"([^"]+)"|([a-z_&][\w.&]*)|(<>|!=|<=|>=|\|\||[-+*/%=<>(),]))/iy;

interface Token {
  kind: "number" | "text" | "name" | "word" | "sign" | "end";
  text: string;
}

function tokenize(sql: string): Token[] {
  const tokens: Token[] = [];
  TOKEN.lastIndex = 0;
  const end = sql.trimEnd().length;
  while (TOKEN.lastIndex < end) {
    const offset = TOKEN.lastIndex;
    const match = TOKEN.exec(sql);
    if (!match)
      throw new SqlError(
        `byte ${offset}: this cannot stand here: ${sql.slice(offset).trim().slice(0, 12)}`,
      );
    const [, number, text, name, word, operator] = match;
    if (number !== undefined) tokens.push({ kind: "number", text: number });
    else if (text !== undefined) tokens.push({ kind: "text", text: text.replaceAll("''", "'") });
    else if (name !== undefined) tokens.push({ kind: "name", text: name.toLowerCase() });
    else if (word !== undefined) tokens.push({ kind: "word", text: word.toLowerCase() });
    else tokens.push({ kind: "sign", text: operator ?? "" });
  }
  return tokens;
}

const isTrue = (value: Json): boolean =>
  value === true || (typeof value === "number" && value !== 0);
const numbers = (values: Json[]): number[] => values.filter((item) => typeof item === "number");

function compare(a: Json, b: Json): number | null {
  if (typeof a === "number" && typeof b === "number") return a - b;
  if (typeof a === "string" && typeof b === "string") return a < b ? -1 : a > b ? 1 : 0;
  return typeof a === "boolean" && typeof b === "boolean" ? Number(a) - Number(b) : null;
}

const FUNCTIONS: Readonly<Record<string, (...values: Json[]) => Json>> = {
  coalesce: (...values) => values.find((item) => item !== null) ?? null,
  lower: (value) => (typeof value === "string" ? value.toLowerCase() : null),
  upper: (value) => (typeof value === "string" ? value.toUpperCase() : null),
  contains: (value, part) =>
    typeof value === "string" && typeof part === "string"
      ? value.includes(part)
      : Array.isArray(value)
        ? value.includes(part)
        : null,
  starts_with: (value, part) =>
    typeof value === "string" && typeof part === "string" ? value.startsWith(part) : null,
  length: (value) => (typeof value === "string" || Array.isArray(value) ? value.length : null),
  round: (value, to) =>
    typeof value === "number" ? Number(value.toFixed(typeof to === "number" ? to : 0)) : null,
  abs: (value) => (typeof value === "number" ? Math.abs(value) : null),
};

const AGGREGATES: Readonly<Record<string, (values: Json[], weights: Json[]) => Json>> = {
  count: (values) => values.filter((item) => item !== null).length,
  sum: (values) =>
    numbers(values).length ? numbers(values).reduce((sum, value) => sum + value, 0) : null,
  min: (values) => (numbers(values).length ? Math.min(...numbers(values)) : null),
  max: (values) => (numbers(values).length ? Math.max(...numbers(values)) : null),
  avg: (values, weights) => {
    const weight = (index: number): number => Number(weights[index] ?? 1);
    const known = values.flatMap((item, index) =>
      typeof item === "number" ? [[item, weight(index)] as const] : [],
    );
    const all = known.reduce((sum, [, factor]) => sum + factor, 0);
    return all ? known.reduce((sum, [value, factor]) => sum + value * factor, 0) / all : null;
  },
};

class Parser {
  private position = 0;
  private readonly tokens: Token[];
  /** Names of columns that were read. */
  readonly inputs = new Set<string>();

  constructor(
    sql: string,
    private readonly allowsAggregates = false,
  ) {
    this.tokens = tokenize(sql);
  }

  private get next(): Token {
    return this.tokens[this.position] ?? { kind: "end", text: "the end" };
  }

  /** Consumes the next token if it is one of these keywords or operators. */
  accept(...texts: string[]): string | undefined {
    const { kind, text } = this.next;
    if ((kind !== "word" && kind !== "sign") || !texts.includes(text)) return undefined;
    this.position++;
    return text;
  }

  expect(text: string): void {
    if (this.accept(text) === undefined)
      throw new SqlError(`${text.toUpperCase()} is missing before ${this.next.text}`);
  }

  end(): void {
    if (this.next.kind !== "end") throw new SqlError(`this cannot stand here: ${this.next.text}`);
  }

  name(): string {
    const { kind, text } = this.next;
    if (kind !== "name" && kind !== "word") throw new SqlError(`a name is missing before ${text}`);
    this.position++;
    return text;
  }

  number(): number {
    const { kind, text } = this.next;
    if (kind !== "number") throw new SqlError(`a number is missing before ${text}`);
    this.position++;
    return Number(text);
  }

  list<T>(item: () => T): T[] {
    const items = [item()];
    while (this.accept(",") !== undefined) items.push(item());
    return items;
  }

  /** An expression with its name: its alias, or its text if it is a column. */
  output(): { name: string; expression: Expression } {
    const first = this.next;
    const begin = this.position;
    const expression = this.or();
    if (this.accept("as") !== undefined) return { name: this.name(), expression };
    if (this.position === begin + 1 && (first.kind === "word" || first.kind === "name"))
      return { name: first.text, expression };
    throw new SqlError("an expression needs a name: AS name");
  }

  or(): Expression {
    let left = this.and();
    while (this.accept("or") !== undefined) {
      const [a, b] = [left, this.and()];
      left = (row, rows) => isTrue(a(row, rows)) || isTrue(b(row, rows));
    }
    return left;
  }

  private and(): Expression {
    let left = this.not();
    while (this.accept("and") !== undefined) {
      const [a, b] = [left, this.not()];
      left = (row, rows) => isTrue(a(row, rows)) && isTrue(b(row, rows));
    }
    return left;
  }

  private not(): Expression {
    if (this.accept("not") === undefined) return this.comparison();
    const expression = this.not();
    return (row, rows) => {
      const value = expression(row, rows);
      return value === null ? null : !isTrue(value);
    };
  }

  private comparison(): Expression {
    const left = this.sum();
    if (this.accept("is") !== undefined) {
      const isNotNull = this.accept("not") !== undefined;
      this.expect("null");
      return (row, rows) => (left(row, rows) !== null) === isNotNull;
    }
    const isNegated = this.accept("not") !== undefined;
    const applyNot = (value: boolean | null): Json => (value === null ? null : value !== isNegated);
    if (this.accept("like") !== undefined) {
      const pattern = this.sum();
      return (row, rows) => {
        const [value, like] = [left(row, rows), pattern(row, rows)];
        if (typeof value !== "string" || typeof like !== "string") return null;
        const escaped = like
          .replace(/[.*+?^${}()|[\]\\]/g, "\\$&")
          .replaceAll("%", ".*")
          .replaceAll("_", ".");
        return applyNot(new RegExp(`^${escaped}$`, "is").test(value));
      };
    }
    if (this.accept("in") !== undefined) {
      this.expect("(");
      const items = this.list(() => this.or());
      this.expect(")");
      return (row, rows) =>
        applyNot(items.some((item) => compare(left(row, rows), item(row, rows)) === 0));
    }
    const operator = this.accept("=", "<>", "!=", "<=", ">=", "<", ">");
    if (operator === undefined) return left;
    const right = this.sum();
    return (row, rows) => {
      const order = compare(left(row, rows), right(row, rows));
      if (order === null) return null;
      return operator === "="
        ? order === 0
        : operator === "<>" || operator === "!="
          ? order !== 0
          : operator === "<"
            ? order < 0
            : operator === "<="
              ? order <= 0
              : operator === ">"
                ? order > 0
                : order >= 0;
    };
  }

  private sum(): Expression {
    return this.chain(() => this.product(), ["+", "-"]);
  }

  private product(): Expression {
    return this.chain(() => this.value(), ["*", "/", "%"]);
  }

  private chain(item: () => Expression, operators: string[]): Expression {
    let left = item();
    for (
      let operator = this.accept(...operators);
      operator !== undefined;
      operator = this.accept(...operators)
    ) {
      const [a, b, op] = [left, item(), operator];
      left = (row, rows) => {
        const [x, y] = [a(row, rows), b(row, rows)];
        if (
          typeof x !== "number"
          || typeof y !== "number"
          || ((op === "/" || op === "%") && y === 0)
        )
          return null;
        return op === "+"
          ? x + y
          : op === "-"
            ? x - y
            : op === "*"
              ? x * y
              : op === "/"
                ? x / y
                : x % y;
      };
    }
    return left;
  }

  private value(): Expression {
    if (this.accept("(") !== undefined) {
      const expression = this.or();
      this.expect(")");
      return expression;
    }
    if (this.accept("-") !== undefined) {
      const expression = this.value();
      return (row, rows) => -Number(expression(row, rows));
    }
    const { kind, text } = this.next;
    this.position++;
    if (kind === "number") return () => Number(text);
    if (kind === "text") return () => text;
    if (kind === "word" && (text === "true" || text === "false")) return () => text === "true";
    if (kind === "word" && text === "null") return () => null;
    if (kind !== "word" && kind !== "name") throw new SqlError(`a value is missing before ${text}`);
    if (kind === "word" && this.accept("(") !== undefined) return this.call(text);
    this.inputs.add(text);
    return (row) => row[text] ?? null;
  }

  private call(name: string): Expression {
    if (name === "first" && this.allowsAggregates) return this.first();
    const aggregate = AGGREGATES[name];
    const scalar = FUNCTIONS[name];
    if (!aggregate && !scalar) throw new SqlError(`unknown function ${name.toUpperCase()}`);
    const values: Expression[] =
      this.accept("*") !== undefined ? [() => 1] : this.list(() => this.or());
    this.expect(")");
    if (scalar) return (row, rows) => scalar(...values.map((value) => value(row, rows)));
    if (!this.allowsAggregates)
      throw new SqlError(`MisplacedAggregate: ${name.toUpperCase()} stands in summaries only`);
    return (_, rows) => {
      const [operands = [], weights = []] = values.map((value) =>
        rows.map((row) => value(row, rows)),
      );
      return aggregate?.(operands, weights) ?? null;
    };
  }

  /** Parses the rest of `FIRST(3, contacts ORDER BY capped)`. The rows' lists are concatenated. */
  private first(): Expression {
    const limit = this.number();
    this.expect(",");
    const expression = this.or();
    this.expect("order");
    this.expect("by");
    const sortKey = this.or();
    this.expect(")");
    return (_, rows) =>
      [...rows]
        .sort((a, b) => compare(sortKey(a, rows), sortKey(b, rows)) ?? 0)
        .flatMap((row) => expression(row, rows) ?? [])
        .slice(0, limit);
  }
}

/** Finds hosts: `SELECT id, load FROM hosts WHERE load > 4 ORDER BY load DESC LIMIT 10`. */
export function queryHosts(
  sql: string,
  all: readonly Attributes[],
): { columns: string[]; rows: Attributes[] } {
  const parser = new Parser(sql);
  parser.expect("select");
  const outputs = parser.accept("*") === undefined ? parser.list(() => parser.output()) : undefined;
  parser.expect("from");
  const table = parser.name();
  if (table !== "hosts") throw new SqlError(`there is no table ${table}: FROM hosts`);
  const where = parser.accept("where") === undefined ? undefined : parser.or();
  let order: { expression: Expression; isDescending: boolean; isNullLast: boolean }[] = [];
  if (parser.accept("order") !== undefined) {
    parser.expect("by");
    order = parser.list(() => {
      const [expression, isDescending] = [parser.or(), parser.accept("asc", "desc") === "desc"];
      const nulls = parser.accept("nulls") && parser.accept("first", "last");
      return { expression, isDescending, isNullLast: nulls ? nulls === "last" : !isDescending };
    });
  }
  const limit = parser.accept("limit") === undefined ? Infinity : parser.number();
  parser.end();
  const matches = where ? all.filter((row) => isTrue(where(row, all))) : [...all];
  matches.sort((a, b) => {
    for (const { expression, isDescending, isNullLast } of order) {
      const [x, y] = [expression(a, all), expression(b, all)];
      if ((x === null) !== (y === null)) return (x === null) === isNullLast ? 1 : -1;
      const ordering = compare(x, y) ?? 0;
      if (ordering !== 0) return isDescending ? -ordering : ordering;
    }
    return 0;
  });
  const columns =
    outputs?.map((output) => output.name)
    ?? [...new Set(all.flatMap((row) => Object.keys(row)))].sort();
  const rows = matches.slice(0, limit).map((row) => {
    const values = outputs
      ? outputs.map((output) => [output.name, output.expression(row, all)] as const)
      : Object.entries(row);
    return Object.fromEntries(values.filter(([, value]) => value !== null));
  });
  return { columns, rows };
}

/** Evaluates a summary function: `SELECT MAX(load) AS load FROM zone`. */
export function evaluateSummary(
  sql: string,
  rows: readonly Attributes[],
): { inputs: string[]; outputs: string[]; yields: Attributes } {
  const parser = new Parser(sql, true);
  parser.expect("select");
  const outputs = parser.list(() => parser.output());
  parser.expect("from");
  if (parser.name() !== "zone") throw new SqlError("a summary reads FROM zone");
  const where = parser.accept("where") === undefined ? undefined : parser.or();
  parser.end();
  const used = where ? rows.filter((row) => isTrue(where(row, rows))) : rows;
  const values = outputs.map(({ name, expression }) => [name, expression({}, used)] as const);
  return {
    inputs: [...parser.inputs],
    outputs: outputs.map((output) => output.name),
    yields: Object.fromEntries(values.filter(([, value]) => value !== null)),
  };
}

/** Compiles a condition on message headers: `price > 10 AND symbol LIKE 'I%'`. */
export function compileCondition(sql: string): (row: Attributes) => boolean {
  const parser = new Parser(sql);
  const expression = parser.or();
  parser.end();
  return (row) => isTrue(expression(row, []));
}

// Parses message headers: `price=12.5 symbol=IBM note="two words"`.

import type { Json } from "../../api-types";

const HEADER = /\s*([\w.]{1,63})=("(?:[^"\\]|\\.)*"|[^\s"]*)(?=\s|$)/y;
const NUMBER = /^-?(?:0|[1-9]\d*)(?:\.\d+)?$/;

/** Quoted numbers and booleans stay strings. */
function parseValue(input: string): Json {
  if (input === "true" || input === "false") return input === "true";
  if (NUMBER.test(input)) return Number(input);
  return input.startsWith('"') ? input.slice(1, -1).replace(/\\(.)/g, "$1") : input;
}

/** Throws an error that quotes the invalid part. */
export function parseHeaders(input: string): Record<string, Json> {
  const text = input.trim();
  const headers: Record<string, Json> = {};
  HEADER.lastIndex = 0;
  while (HEADER.lastIndex < text.length) {
    const offset = HEADER.lastIndex;
    const [, name, value] = HEADER.exec(text) ?? [];
    if (name === undefined || value === undefined)
      throw new Error(`Headers are written as name=value, not as ${text.slice(offset).trim()}`);
    headers[name] = parseValue(value);
  }
  return headers;
}

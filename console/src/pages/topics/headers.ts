// Parses message headers: `price=12.5 symbol=IBM note="two words"`.

import type { Json } from "../../api-types";
import { parseValue } from "../../values";

const HEADER = /\s*([\w.]{1,63})=("(?:[^"\\]|\\.)*"|[^\s"]*)(?=\s|$)/y;

/** A value in quotes is text. */
function parseHeader(input: string): Json {
  return input.startsWith('"') ? input.slice(1, -1).replace(/\\(["\\])/g, "$1") : parseValue(input);
}

/** Throws an error that quotes the invalid part. */
export function parseHeaders(input: string): Record<string, Json> {
  const text = input.trim();
  const headers = new Map<string, Json>();
  HEADER.lastIndex = 0;
  while (HEADER.lastIndex < text.length) {
    const offset = HEADER.lastIndex;
    const [, name, value] = HEADER.exec(text) ?? [];
    if (name === undefined || value === undefined)
      throw new Error(`Headers are written as name=value, not as ${text.slice(offset).trim()}`);
    headers.set(name, parseHeader(value));
  }
  return Object.fromEntries(headers);
}

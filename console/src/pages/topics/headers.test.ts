import assert from "node:assert/strict";
import { test } from "node:test";
import { parseHeaders } from "./headers";

test("header types are inferred from their syntax", () => {
  assert.deepEqual(
    parseHeaders(' price=12.5 symbol=IBM  up=true zip="0123" note="a \\"b\\" c" no= '),
    { price: 12.5, symbol: "IBM", up: true, zip: "0123", note: 'a "b" c', no: "" },
  );
  assert.deepEqual(parseHeaders("version=0.2.0 code=007 much=1e5"), {
    version: "0.2.0",
    code: "007",
    much: "1e5",
  });
  assert.deepEqual(parseHeaders("  "), {});
});

test("malformed headers report an error", () => {
  for (const input of ["price", "a=1 price = 2", 'a="1', "a-b=1", 'a="1"2'])
    assert.throws(() => parseHeaders(input), /name=value/, input);
});

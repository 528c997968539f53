import assert from "node:assert/strict";
import { test } from "node:test";
import type { HostsResponse, ZoneResponse } from "./api-types";
import { compareValues, formatValue, isNumber, parseResponse, parseValue } from "./values";

const NUMBERS = [
  ...["0", "8080", "-7", "9007199254740993", "9223372036854775807", "-9223372036854775808"],
  ...["2.0", "0.0004", "-0.0001", "0.30000000000000004", "1000000000000000.0"],
];
const TEXTS = [
  ...["1.10", "01234", "+1", "1e3", ".5", "1.", "-0", "00.5", "0.10000000000000000001"],
  ...[
    "89000000000000000012",
    "9223372036854775808",
    "0.00001",
    "True",
    '"a"',
    " 1",
    "[1",
    '[{"a":1}]',
    "",
  ],
];

test("typed text is a number only if it prints back the same", () => {
  for (const text of NUMBERS) assert.ok(isNumber(parseValue(text)), text);
  for (const text of TEXTS) assert.equal(parseValue(text), text);
  assert.deepEqual(["true", "false", "null"].map(parseValue), [true, false, null]);
});

test("typed text is shown as typed, after its way to the agent and back", () => {
  for (const text of [...NUMBERS, ...TEXTS, '[9007199254740993,2.0,"a, b",[null]]']) {
    const sent = JSON.stringify({ summary: { value: parseValue(text) } });
    assert.equal(formatValue((parseResponse(sent) as ZoneResponse).summary.value), text);
  }
});

test("a response keeps users' digits, and has plain numbers elsewhere", () => {
  const text = '{"age":2.0,"columns":[],"rows":[{"age":2.0,"a":4e-7,"b":1.5e+16,"c":1e+300}]}';
  const { age, rows } = parseResponse(text) as HostsResponse;
  assert.equal(age, 2);
  const shown = Object.values(rows[0] ?? {}).map(formatValue);
  assert.deepEqual(shown, ["2.0", "4e-7", "1.5e+16", "1e+300"]);
  assert.equal((parseResponse('{"rows":[{"age":2.0}]}') as ZoneResponse).rows[0]?.age, 2);
});

test("texts that spell a number sort as numbers, to the last digit", () => {
  const sorted = [
    ...["-3", ".5", "1.10", "1.9", "2.0", "010", "1e3", "9007199254740992", "9007199254740993"],
    ...["89000000000000000012", "89000000000000000013", "1a", "web-9", "web-10"],
  ];
  assert.deepEqual(
    sorted.toReversed().map(parseValue).sort(compareValues).map(formatValue),
    sorted,
  );
});

import assert from "node:assert/strict";
import { test } from "node:test";
import { parseTimeParameter, formatTimeParameter } from "./time-parameter";

const now = new Date(2026, 11, 23, 14, 30, 10);

test("a time of day resolves to its latest occurrence", () => {
  assert.deepEqual(parseTimeParameter("14:05", now), new Date(2026, 11, 23, 14, 5));
  assert.deepEqual(parseTimeParameter("9:00", now), new Date(2026, 11, 23, 9, 0));
  assert.deepEqual(parseTimeParameter("14:31", now), new Date(2026, 11, 22, 14, 31));
});

test("formatted times are in UTC and round-trip", () => {
  const at = new Date(Date.UTC(2026, 11, 23, 14, 5, 59));
  assert.equal(formatTimeParameter(at), "2026-12-23T14:05Z");
  assert.deepEqual(
    parseTimeParameter(formatTimeParameter(at), now),
    new Date(Date.UTC(2026, 11, 23, 14, 5)),
  );
});

test("invalid times are rejected", () => {
  for (const text of [undefined, "", "5", "25:00", "12:60", "noon", "2026-13-45T99:00Z"])
    assert.equal(parseTimeParameter(text, now), undefined, text);
});

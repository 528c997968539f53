import assert from "node:assert/strict";
import { test } from "node:test";
import type { Attributes } from "../../api-types";
import { MACHINES, barsOf } from "./bars";

const ROWS: Attributes[] = [
  { id: "a1", zone: "/a", load: 1 },
  { id: "b1", zone: "/b", load: 4 },
  { id: "a2", zone: "/a", load: 2 },
  { id: "c1", load: 3 },
  { id: "b2", zone: "/b" },
];

test("single rows keep their order, groups have their mean", () => {
  assert.deepEqual(
    barsOf(ROWS, "id", "load").map((bar) => bar.name),
    ["a1", "b1", "a2", "c1"],
  );
  assert.deepEqual(barsOf(ROWS, "zone", "load"), [
    { name: "/b", value: 4, text: "4", rows: 1 },
    { name: "no zone", value: 3, text: "3", rows: 1 },
    { name: "/a", value: 1.5, text: "1.5", rows: 2 },
  ]);
  assert.deepEqual(
    barsOf(ROWS, "zone", MACHINES).map((bar) => bar.value),
    [2, 2, 1],
  );
});

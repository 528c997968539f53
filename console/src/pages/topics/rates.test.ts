import assert from "node:assert/strict";
import { test } from "node:test";
import samples from "../../../dev/samples/topics.json";
import type { Topic } from "../../api-types";
import { RateTracker, spanOf } from "./rates";

const [SAMPLE] = samples as Topic[];
assert(SAMPLE);
const withCount = (messages_delivered: number): Topic[] => [
  { ...SAMPLE, messages_published: 0, messages_delivered },
];
const values = (rates: RateTracker): number[] =>
  rates.historyOf(SAMPLE.topic)?.values.map((value) => Math.round(100 * (value ?? 0)) / 100) ?? [];

test("counts become messages per second, whatever the polling interval", () => {
  const rates = new RateTracker();
  rates.record(withCount(100), new Date(1_000_000));
  assert.deepEqual(values(rates), []);
  rates.record(withCount(104), new Date(1_002_000));
  assert.deepEqual(values(rates), [2, 2], "two readings form a line");
  rates.record(withCount(110), new Date(1_005_000));
  assert.deepEqual(values(rates), [2, 2]);
  rates.record(withCount(140), new Date(1_020_000));
  assert.deepEqual(values(rates), [2, 2, 2, 2, 2]);
  assert.deepEqual(rates.historyOf(SAMPLE.topic)?.ends, new Date(1_020_000));
});

test("an agent that restarts begins a new history", () => {
  const rates = new RateTracker();
  rates.record(withCount(100), new Date(1_000_000));
  rates.record(withCount(150), new Date(1_010_000));
  rates.record(withCount(3), new Date(1_012_000));
  assert.deepEqual(values(rates), []);
});

test("the history has a limit, also after a long pause", () => {
  const rates = new RateTracker();
  for (const [at, count] of [
    [1_000_000, 0],
    [1_010_000, 10],
    [9_000_000, 8000],
  ] as const)
    rates.record(withCount(count), new Date(at));
  const history = rates.historyOf(SAMPLE.topic);
  assert(history);
  assert.equal(history.values.length, 121);
  assert(history.values.every((value) => value === 1));
  assert.deepEqual(spanOf(history), { covered: 600, visible: 600 });
  rates.record([], new Date(9_002_000));
  assert.equal(rates.historyOf(SAMPLE.topic), undefined);
});

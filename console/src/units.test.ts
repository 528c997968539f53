import assert from "node:assert/strict";
import { test } from "node:test";
import {
  formatAgo,
  formatBytes,
  formatClock,
  formatCount,
  formatUsage,
  formatPercent,
  pluralise,
  formatSpan,
  formatDuration,
} from "./units";

/** Replaces the non-breaking spaces before units. */
const plain = (text: string): string => text.replaceAll("\u00a0", " ");

test("numbers are short and have units", () => {
  assert.equal(formatCount(8240.4), "8,240");
  assert.equal(formatCount(0.25), "0.3");
  assert.equal(plain(formatPercent(0.372)), "37 %");
  assert.equal(plain(formatBytes(25_273_536_512)), "23.5 GiB");
  assert.equal(plain(formatBytes(0)), "0 B");
  assert.equal(plain(formatUsage(45.9 * 2 ** 30, 63.5 * 2 ** 30)), "45.9 of 63.5 GiB");
  assert.equal(plain(formatUsage(512 * 2 ** 20, 63.5 * 2 ** 30)), "512.0 MiB of 63.5 GiB");
  assert.equal(pluralise(1, "machine"), "1 machine");
});

test("times are as exact as is useful", () => {
  assert.deepEqual(
    [0, 59, 60, 7200, 86_400, 200_000].map((value) => plain(formatDuration(value))),
    ["0 s", "59 s", "1 min", "2 h", "24 h", "2 days"],
  );
  const now = new Date(2026, 11, 24, 14, 17);
  assert.equal(plain(formatAgo(new Date(now.getTime() - 180_000), now)), "3 min ago");
  assert.equal(formatAgo(now, now), "now");
  assert.equal(formatClock(new Date(2026, 11, 24, 14, 5), now), "14:05");
  assert.equal(formatClock(new Date(2026, 11, 2, 14, 5), now), "2 Dec");
});

test("time that is left is not rounded down", () => {
  assert.deepEqual(
    [-1, 0.2, 119, 3599.5, 5400, 7195, 172_790, 255_000].map((value) => plain(formatSpan(value))),
    ["0 s", "1 s", "1 min 59 s", "1 h", "1 h 30 min", "2 h", "2 days", "2 days 23 h"],
  );
});

import assert from "node:assert/strict";
import { test } from "node:test";
import type { Zone } from "../fleet/model";
import { layoutZones, squarify, type Box } from "./layout";

const BOX: Box = { x: 0, y: 0, width: 600, height: 400 };

function zone(path: string, total: number, zones: Zone[] = []): Zone {
  return {
    path,
    name: path.split("/").at(-1) ?? "",
    isRegion: !zones.length,
    total,
    zones,
    machines: [],
    alarms: 0,
    counts: { up: total, doubtful: 0, down: 0 },
    reportsFailures: true,
  };
}

test("areas are proportional, and fill the box without overlaps", () => {
  const sizes = [6, 6, 4, 3, 2, 2, 1, 0];
  const placed = squarify(sizes, (value) => value, BOX);
  assert.equal(placed.length, 7, "empty items are omitted");
  for (const {
    item,
    box: { x, y, width, height },
  } of placed) {
    assert.ok(Math.abs(width * height - (item / 24) * 600 * 400) < 1e-6);
    assert.ok(x >= 0 && y >= 0 && x + width <= 600 + 1e-9 && y + height <= 400 + 1e-9);
    assert.ok(Math.max(width / height, height / width) < 4);
  }
});

test("zones have headings, regions directly below the root have none", () => {
  const root = zone("/", 30, [
    zone("/eu", 20, [zone("/eu/paris", 12), zone("/eu/milan", 8)]),
    zone("/usa", 10),
  ]);
  const groups = layoutZones(root, 600, 400);
  assert.deepEqual(
    groups.map((group) => [group.zone?.path, group.tiles.length]),
    [
      ["/eu", 2],
      [undefined, 1],
    ],
  );
});

test("tiles too small to display are merged", () => {
  const many = Array.from({ length: 12 }, (_, index) => zone(`/eu/r${index}`, 1));
  const [group] = layoutZones(zone("/eu", 5012, [zone("/eu/large", 5000), ...many]), 600, 400);
  assert.deepEqual(
    group?.tiles.map((tile) => tile.zones.length),
    [1, 12],
  );
});

// Treemap layout: each zone's area is proportional to its machine count.

import type { Zone } from "../fleet/model";

export interface Box {
  x: number;
  y: number;
  width: number;
  height: number;
}

/** Divides a box among items, the largest first, into rectangles that are as square as possible. */
export function squarify<T>(
  items: readonly T[],
  sizeOf: (item: T) => number,
  box: Box,
): { item: T; box: Box }[] {
  const sorted = items
    .filter((nonNullable) => sizeOf(nonNullable) > 0)
    .sort((a, b) => sizeOf(b) - sizeOf(a));
  const total = sorted.reduce((sum, nonNullable) => sum + sizeOf(nonNullable), 0);
  const scale = (box.width * box.height) / total;
  const placed: { item: T; box: Box }[] = [];
  let { x, y, width, height } = box;
  for (let start = 0; start < sorted.length;) {
    const side = Math.min(width, height);
    // Add items to a row along the shorter side while that improves the aspect ratio.
    let [end, area, worst] = [start, 0, Infinity];
    while (end < sorted.length) {
      const next = area + scale * sizeOf(sorted[end] as T);
      const [max, min] = [scale * sizeOf(sorted[start] as T), scale * sizeOf(sorted[end] as T)];
      const ratio = Math.max((side ** 2 * max) / next ** 2, next ** 2 / (side ** 2 * min));
      if (ratio > worst) break;
      [end, area, worst] = [end + 1, next, ratio];
    }
    const depth = area / side;
    let along = 0;
    for (const item of sorted.slice(start, end)) {
      const length = (scale * sizeOf(item)) / depth;
      placed.push({
        item,
        box:
          width >= height
            ? { x, y: y + along, width: depth, height: length }
            : { x: x + along, y, width: length, height: depth },
      });
      along += length;
    }
    if (width >= height) [x, width] = [x + depth, width - depth];
    else [y, height] = [y + depth, height - depth];
    start = end;
  }
  return placed;
}

/** One zone, or several siblings that are too small to display individually. */
export interface Tile {
  zones: readonly [Zone, ...Zone[]];
  box: Box;
}

/** Tiles of one zone, under its name. */
export interface Group {
  /** Undefined for zones that need no heading. */
  zone?: Zone;
  box: Box;
  tiles: Tile[];
}

const GROUP_GAP = 8;
const TILE_GAP = 4;
export const HEADING_HEIGHT = 18;
/** A tile must be at least this wide and high. */
const TILE_MIN = 24;

const sizeOf = (zone: Zone): number => zone.total;

/** Lays out a zone's children and grandchildren. */
export function layoutZones(zone: Zone, width: number, height: number): Group[] {
  const box = { x: 0, y: 0, width, height };
  const children = zone.zones.length ? zone.zones : [zone];
  if (children.every((item) => !item.zones.length))
    return [{ box, tiles: layoutTiles(children, box) }];
  const padded = { ...box, width: width + GROUP_GAP, height: height + GROUP_GAP };
  return squarify(children, sizeOf, padded).map(({ item, box: outer }) => {
    const inner = { ...outer, width: outer.width - GROUP_GAP, height: outer.height - GROUP_GAP };
    // A region directly below has no zones of its own.
    if (!item.zones.length) return { box: inner, tiles: [{ zones: [item], box: inner }] };
    const below = { ...inner, y: inner.y + HEADING_HEIGHT, height: inner.height - HEADING_HEIGHT };
    return { zone: item, box: inner, tiles: layoutTiles(item.zones, below) };
  });
}

function layoutTiles(zones: readonly Zone[], box: Box): Tile[] {
  const padded = { ...box, width: box.width + TILE_GAP, height: box.height + TILE_GAP };
  const layoutGroups = (groups: readonly (readonly [Zone, ...Zone[]])[]): Tile[] =>
    squarify(groups, (group) => group.reduce((sum, zone) => sum + zone.total, 0), padded).map(
      ({ item, box: outer }) => ({
        zones: item,
        box: { ...outer, width: outer.width - TILE_GAP, height: outer.height - TILE_GAP },
      }),
    );
  const single = layoutGroups(zones.map((zone) => [zone]));
  const isSmall = ({ box: { width, height } }: Tile): boolean => Math.min(width, height) < TILE_MIN;
  const [first, ...rest] = single.filter(isSmall).map((tile) => tile.zones[0]);
  if (!first || !rest.length) return single;
  return layoutGroups([
    ...single.filter((tile) => !isSmall(tile)).map((tile) => tile.zones),
    [first, ...rest],
  ]);
}

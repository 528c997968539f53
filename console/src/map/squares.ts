// The squares of the map: one for each machine, drawn as one path for each colour.

import { byName } from "../formats";
import type { Machine, Zone } from "../fleet/model";
import { regionsOf } from "../fleet/model";
import type { Colour, Scale } from "./colours";
import type { Box, Tile } from "./layout";

/** Squares are at least this far apart; where they don't fit, the tile has one colour. */
const PITCH_MIN = 3.5;
/** In a thinner box, the squares look like a barcode. */
const CONTENT_MIN = 12;
/** Marks of machines that are not up are at least this wide. */
const MARK_MIN = 11;

export interface Drawing {
  /** Paths by colour. Unhealthy states come last, so they are drawn on top. */
  paths: [Colour, string][];
  /** The path of the glyphs on unhealthy squares. */
  glyphs: string;
}

/** The area available for squares in a tile, below or beside its label. */
export function contentBox(
  { box: { x, y, width, height } }: Tile,
  label: { width: number; isBeside: boolean },
): Box {
  const [left, top] = label.isBeside ? [label.width, 5] : [0, label.width ? 21 : 5];
  return { x: x + 5 + left, y: y + top, width: width - 10 - left, height: height - top - 5 };
}

/** The colours of a zone's squares. Machines keep their positions when their states change. */
function cells(zone: Zone, { machineColour, zoneColour }: Scale): Colour[] {
  return regionsOf(zone).flatMap((region) => {
    const loaded = sortedMachines(region).map((machine) =>
      machine.state === "up" ? machineColour(machine) : machine.state,
    );
    // The remaining machines are known only by count.
    const missing = (state: "down" | "doubtful"): number =>
      region.counts[state] - region.machines.filter((machine) => machine.state === state).length;
    const [down, doubtful] = [Math.max(0, missing("down")), Math.max(0, missing("doubtful"))];
    const rest = Math.max(0, region.total - loaded.length - down - doubtful);
    return [
      ...Array<Colour>(down).fill("down"),
      ...Array<Colour>(doubtful).fill("doubtful"),
      ...loaded,
      ...Array<Colour>(rest).fill(zoneColour(region)),
    ];
  });
}

const sortCache = new WeakMap<Zone, Machine[]>();

function sortedMachines(region: Zone): Machine[] {
  const cached = sortCache.get(region);
  if (cached) return cached;
  const sorted = [...region.machines].sort((a, b) => byName(a.name, b.name));
  sortCache.set(region, sorted);
  return sorted;
}

/** Adds a tile's squares to the paths. Returns false if they do not fit. */
function fill(
  zones: readonly Zone[],
  box: Box,
  scale: Scale,
  paths: Map<Colour, string[]>,
  glyphs: string[],
): boolean {
  const total = zones.reduce((sum, zone) => sum + zone.total, 0);
  if (
    Math.min(box.width, box.height) < CONTENT_MIN
    || Math.sqrt((box.width * box.height) / total) < PITCH_MIN
  )
    return false;
  const columns = Math.max(1, Math.round(Math.sqrt((total * box.width) / box.height)));
  const [width, height] = [box.width / columns, box.height / Math.ceil(total / columns)];
  if (height < PITCH_MIN) return false;
  const gap = Math.min(width, height) < 7 ? 0.8 : 1.6;
  zones
    .flatMap((zone) => cells(zone, scale))
    .forEach((colour, index) => {
      const isMark = colour === "down" || colour === "doubtful";
      const overhang = (side: number): number => (isMark ? Math.max(0, (MARK_MIN - side) / 2) : 0);
      const [x, y] = [
        box.x + (index % columns) * width,
        box.y + Math.floor(index / columns) * height,
      ];
      const [w, h] = [width - gap + 2 * overhang(width), height - gap + 2 * overhang(height)];
      const path = paths.get(colour) ?? [];
      if (!path.length) paths.set(colour, path);
      path.push(
        `M${round(x - overhang(width))} ${round(y - overhang(height))}h${round(w)}v${round(h)}h${round(-w)}z`,
      );
      if (!isMark) return;
      const [cx, cy] = [x + (width - gap) / 2, y + (height - gap) / 2];
      glyphs.push(
        colour === "down"
          ? `M${round(cx - 2.2)} ${round(cy - 2.2)}l4.4 4.4m0 -4.4l-4.4 4.4`
          : `M${round(cx)} ${round(cy - 3)}v3m0 2.8v.1`,
      );
    });
  return true;
}

const round = (value: number): number => Math.round(10 * value) / 10;

/** Draws the squares of all tiles. `solidTiles` holds the tiles that get one colour instead. */
export function draw(
  tiles: readonly { tile: Tile; content: Box }[],
  scale: Scale,
): Drawing & { solidTiles: Map<Tile, Colour> } {
  const paths = new Map<Colour, string[]>();
  const glyphs: string[] = [];
  const solidTiles = new Map<Tile, Colour>();
  for (const { tile, content: box } of tiles) {
    if (!fill(tile.zones, box, scale, paths, glyphs))
      solidTiles.set(tile, scale.zoneColour(tile.zones[0]));
  }
  const rank = (colour: Colour): number => (colour === "down" ? 2 : colour === "doubtful" ? 1 : 0);
  const all = [...paths].sort(([a], [b]) => rank(a) - rank(b));
  return {
    paths: all.map(([colour, parts]) => [colour, parts.join("")]),
    glyphs: glyphs.join(""),
    solidTiles,
  };
}

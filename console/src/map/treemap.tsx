// The fleet map: zones as tiles, machines as squares. Clicking a zone zooms in.

import type { VNode } from "preact";
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import type { Zone } from "../fleet/model";
import { moveFocus } from "../keyboard";
import { zoneUrl } from "../router";
import { formatCount, pluralise } from "../units";
import { colourScale } from "./colours";
import { HEADING_HEIGHT, type Box, type Tile, layoutZones } from "./layout";
import { draw, contentBox } from "./squares";
import "./map.css";

interface Props {
  /** The zone that fills the map. */
  zone: Zone;
  /** What to colour by: `health`, `load`, `memory`, `version` or an attribute. */
  colourBy: string;
  /** The path of a zone to outline. */
  highlighted?: string | undefined;
}

const NARROW_WIDTH = 600;
/** The average character width, to estimate whether a name fits. */
const CHAR_WIDTH = 6.5;

/** Measures an element, now and when it changes. */
function useWidth(): [{ current: HTMLDivElement | null }, number] {
  const element = useRef<HTMLDivElement>(null);
  const [width, setWidth] = useState(0);
  useLayoutEffect(() => {
    const { current } = element;
    if (!current) return;
    const measure = (): void => setWidth(Math.floor(current.clientWidth));
    const observer = new ResizeObserver(measure);
    observer.observe(current);
    measure();
    return () => observer.disconnect();
  }, []);
  return [element, width];
}

export function Treemap({ zone, colourBy, highlighted }: Props): VNode {
  const [element, width] = useWidth();
  const height =
    width < NARROW_WIDTH ? 560 : Math.min(640, Math.max(404, Math.round(0.42 * width)));
  return (
    <div
      class="map"
      ref={element}
      style={{ height: `${height}px` }}
      onKeyDown={(event) => moveFocus(event, "a")}
    >
      {width > 0 && (
        <Tiles
          zone={zone}
          colourBy={colourBy}
          highlighted={highlighted}
          width={width}
          height={height}
        />
      )}
    </div>
  );
}

/** The width of a tile's label, and whether it sits beside the squares, as in flat tiles. */
function labelOf({ zones: [zone, ...others], box: { width, height } }: Tile): {
  width: number;
  isBeside: boolean;
} {
  const name = (others.length ? 6 : zone.name.length) * CHAR_WIDTH;
  const isHealthy = !zone.counts.down && !zone.counts.doubtful;
  if (height <= 27 || width < 34) return { width: 0, isBeside: false };
  const isBeside = height < 48 && width > name + 95 && isHealthy;
  return { width: isBeside ? name + 42 : Math.min(name, width), isBeside };
}

function Tiles({
  zone,
  colourBy,
  highlighted,
  width,
  height,
}: Props & { width: number; height: number }): VNode {
  const colours = useMemo(() => colourScale(colourBy, zone), [colourBy, zone]);
  const groups = useMemo(() => layoutZones(zone, width, height), [zone, width, height]);
  const { tiles, drawing } = useMemo(() => {
    const all = groups.flatMap((group) =>
      group.tiles.map((tile) => {
        const label = labelOf(tile);
        return { tile, label, content: contentBox(tile, label) };
      }),
    );
    return { tiles: all, drawing: draw(all, colours) };
  }, [groups, colours]);
  return (
    <>
      <svg width={width} height={height} aria-hidden="true">
        {tiles.map(
          ({
            tile: {
              zones: [first],
              box,
            },
            tile,
          }) => (
            <rect
              key={first.path}
              rx="5"
              {...box}
              class={`tile ${stateOf(tile) || (drawing.solidTiles.get(tile) ?? "")}`}
            />
          ),
        )}
        {drawing.paths.map(([colour, path]) => (
          <path key={colour} class={colour} d={path} />
        ))}
        <path class="sign" d={drawing.glyphs} />
      </svg>
      {groups.map(
        ({ zone: head, box }) =>
          head && (
            <a
              key={head.path}
              class="heading"
              href={zoneUrl(head.path)}
              style={boxStyle({ ...box, height: HEADING_HEIGHT })}
              title={describe([head])}
            >
              <b>/{head.name}</b>{" "}
              {box.width > 60 && <span>{colours.valueLabel(head) ?? formatCount(head.total)}</span>}
            </a>
          ),
      )}
      {tiles.map(({ tile, label }) => (
        <Label
          key={tile.zones[0].path}
          tile={tile}
          hasName={label.width > 0}
          valueLabel={colours.valueLabel(tile.zones[0])}
          isHighlighted={tile.zones.some((candidate) => candidate.path === highlighted)}
        />
      ))}
    </>
  );
}

interface LabelProps {
  tile: Tile;
  hasName: boolean;
  /** The zone's value, if the colour shows one. */
  valueLabel: string | undefined;
  isHighlighted: boolean;
}

/** A link to the zone, with its name and the number of unhealthy machines. */
function Label({ tile, hasName, valueLabel, isHighlighted }: LabelProps): VNode {
  const { zones, box } = tile;
  const [zone, ...others] = zones;
  const state = stateOf(tile);
  const unhealthy = state === "" ? 0 : zones.reduce((sum, item) => sum + item.counts[state], 0);
  const name = others.length ? `${zones.length} more` : zone.name || "/";
  const parent = zone.path.slice(0, zone.path.lastIndexOf("/")) || "/";
  const usedWidth = name.length * CHAR_WIDTH + 14 + (unhealthy ? (state === "down" ? 48 : 26) : 0);
  const value = valueLabel ?? formatCount(zone.total);
  const hasValue = !others.length && usedWidth + value.length * CHAR_WIDTH + 6 < box.width;
  const trouble =
    state === "down" && box.width > usedWidth
      ? `${unhealthy} down`
      : `${state === "down" ? "×" : "▲"}${unhealthy}`;
  // Voice control finds a link by its visible text, so its name begins with that.
  const visible = [name, hasValue && value, unhealthy > 0 && trouble].filter(Boolean).join(" ");
  return (
    <a
      class={`label ${isHighlighted ? "pointed" : ""}`}
      href={zoneUrl(others.length ? parent : zone.path)}
      style={boxStyle(box)}
      aria-label={hasName ? `${visible}, ${describe(zones)}` : describe(zones)}
      title={describe(zones)}
    >
      {hasName && (
        <>
          <span class="cut">{name}</span> {hasValue && <small>{value}</small>}{" "}
          {unhealthy > 0 && <strong class={state}>{trouble}</strong>}
        </>
      )}
    </a>
  );
}

function stateOf({ zones }: Tile): "down" | "doubtful" | "" {
  return zones.some((zone) => zone.counts.down)
    ? "down"
    : zones.some((zone) => zone.counts.doubtful)
      ? "doubtful"
      : "";
}

const boxStyle = ({ x, y, width, height }: Box): Record<string, string> => ({
  left: `${x}px`,
  top: `${y}px`,
  width: `${width}px`,
  height: `${height}px`,
});

/** A zone in words, for tooltips and screen readers. */
function describe(zones: readonly Zone[]): string {
  return zones
    .map(({ path, total, counts: { down, doubtful } }) =>
      [
        `${path}: ${pluralise(total, "machine")}`,
        down ? `${down} down` : "",
        doubtful ? `${doubtful} suspect` : "",
      ]
        .filter(Boolean)
        .join(", "),
    )
    .join("; ");
}

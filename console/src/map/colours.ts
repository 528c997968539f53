// The colours of the map: by health, or by an attribute of machines.

import type { Json } from "../api-types";
import { loadOf, machinesOf, versionOf, type Machine, type Zone } from "../fleet/model";
import { formatCount, formatPercent } from "../units";
import { asNumber, compareValues, formatValue, isNumber } from "../values";

/** Classes in map.css. `none`: the value is not known. */
export type Colour = "up" | "doubtful" | "down" | "h0" | "h1" | "h2" | "h3" | "h4" | "none";

export interface Scale {
  machineColour: (machine: Machine) => Colour;
  /** The colour of a whole zone, if its machines are not loaded or too small to be seen. */
  zoneColour: (zone: Zone) => Colour;
  /** The value displayed next to a zone's name. */
  valueLabel: (zone: Zone) => string | undefined;
  /** A gradient from minimum to maximum, or a colour for each category. */
  legend: { from: string; to: string } | { colour: Colour; label: string }[];
}

const HEAT = ["h0", "h1", "h2", "h3", "h4"] as const;
/** The most distinguishable colours, assigned to the most frequent values. */
const DISTINCT = ["h1", "h4", "h2", "h3"] as const;

const HEALTH: Scale = {
  machineColour: (machine) => machine.state,
  zoneColour: () => "up",
  valueLabel: () => undefined,
  legend: [
    { colour: "up", label: "Up" },
    { colour: "doubtful", label: "Suspect" },
    { colour: "down", label: "Down" },
  ],
};

/** Colours by `health`, `load`, `memory`, `version` or the name of an attribute. */
export function colourScale(colourBy: string, fleet: Zone): Scale {
  if (colourBy === "health") return HEALTH;
  if (colourBy === "load") return ratioScale(loadOf, (zone) => zone.load);
  if (colourBy === "memory")
    return ratioScale(
      (machine) => asNumber(machine.attributes.memory_used),
      (zone) => zone.memoryUsed,
    );
  const valueOf =
    colourBy === "version" ? versionOf : (machine: Machine) => machine.attributes[colourBy];
  const values = machinesOf(fleet).flatMap((machine) => valueOf(machine) ?? []);
  if (values.length && values.every(isNumber))
    return rangeScale(values, (machine) => asNumber(machine.attributes[colourBy]));
  return categoryScale(values.map(formatValue), (machine) => formatValue(valueOf(machine)));
}

/** A scale for values from 0 to 1. */
function ratioScale(
  getValue: (machine: Machine) => number | undefined,
  getZoneValue: (zone: Zone) => number | undefined,
): Scale {
  const step = (value: number | undefined): Colour =>
    value === undefined
      ? "none"
      : (HEAT[Math.min(4, Math.max(0, Math.floor(5 * value)))] ?? "none");
  const mean = (zone: Zone): number | undefined => {
    const values = machinesOf(zone).flatMap((machine) => getValue(machine) ?? []);
    return (
      getZoneValue(zone)
      ?? (values.length ? values.reduce((sum, value) => sum + value, 0) / values.length : undefined)
    );
  };
  return {
    machineColour: (machine) => step(getValue(machine)),
    zoneColour: (zone) => step(mean(zone)),
    valueLabel: (zone) => {
      const value = mean(zone);
      return value === undefined ? undefined : formatPercent(value);
    },
    legend: { from: formatPercent(0), to: formatPercent(1) },
  };
}

function rangeScale(
  values: readonly Json[],
  getValue: (machine: Machine) => number | undefined,
): Scale {
  const sorted = values.toSorted(compareValues);
  const [min, max] = [asNumber(sorted[0]) ?? 0, asNumber(sorted.at(-1)) ?? 0];
  const normalise = (machine: Machine): number | undefined => {
    const value = getValue(machine);
    return value === undefined ? undefined : (value - min) / (max - min || 1);
  };
  return {
    ...ratioScale(normalise, () => undefined),
    valueLabel: () => undefined,
    legend: { from: formatValue(sorted[0]), to: formatValue(sorted.at(-1)) },
  };
}

function categoryScale(values: readonly string[], getValue: (machine: Machine) => string): Scale {
  const counts = new Map<string, number>();
  for (const value of values) counts.set(value, (counts.get(value) ?? 0) + 1);
  const sorted = [...counts].sort(([a, x], [b, y]) => y - x || a.localeCompare(b));
  const colours = new Map<string, Colour>(
    sorted.slice(0, DISTINCT.length).map(([value], index) => [value, DISTINCT[index] ?? "none"]),
  );
  const others = sorted
    .slice(DISTINCT.length)
    .reduce((sum, [, occurrences]) => sum + occurrences, 0);
  const colourOf = (value: string): Colour =>
    value === "" ? "none" : (colours.get(value) ?? "h0");
  return {
    machineColour: (machine) => colourOf(getValue(machine)),
    zoneColour: (zone) => {
      const [first] = machinesOf(zone);
      return first ? colourOf(getValue(first)) : "none";
    },
    valueLabel: () => undefined,
    legend: [
      ...[...colours].map(([value, colour]) => ({
        colour,
        label: `${value}: ${formatCount(counts.get(value) ?? 0)}`,
      })),
      ...(others ? [{ colour: "h0" as const, label: `Others: ${formatCount(others)}` }] : []),
    ],
  };
}

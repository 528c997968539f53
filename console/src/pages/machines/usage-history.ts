// Load and memory of single machines since the page was opened: agents keep no such history.

import type { Samples } from "../../components/sparkline";
import { loadOf, type Machine } from "../../fleet/model";
import { asNumber } from "../../values";
import { keyOf } from "./listing";

export const INTERVAL_S = 10;
/** Maximum number of samples per machine: one hour. */
const VALUES_MAX = 360;
/** Maximum number of tracked machines. Opening another one evicts the oldest. */
const MACHINES_MAX = 500;
/** The number of steps for which a sample is carried forward. */
const HOLD_STEPS = 6;

interface DataPoint {
  /** The time, in steps. */
  step: number;
  load: number | undefined;
  memory: number | undefined;
}
const history = new Map<string, DataPoint[]>();

/** Records the machines' current usage, at most once per step. */
export function recordUsage(
  machines: readonly Machine[],
  { now = new Date(), isOpen = false } = {},
): void {
  const step = Math.floor(now.getTime() / 1000 / INTERVAL_S);
  for (const [key, points] of history) {
    if ((points.at(-1)?.step ?? 0) <= step - VALUES_MAX) history.delete(key);
  }
  for (const machine of machines) {
    if (machine.state === "down") continue;
    const load = loadOf(machine);
    const memory = asNumber(machine.attributes.memory_used);
    if (load === undefined && memory === undefined) continue;
    const key = keyOf(machine);
    const points = history.get(key) ?? [];
    if (points.at(-1)?.step === step) continue;
    if (!points.length && history.size >= MACHINES_MAX) {
      const [oldest] = history.keys();
      if (!isOpen || oldest === undefined) continue;
      history.delete(oldest);
    }
    points.push({ step, load, memory });
    if (points.length > VALUES_MAX) points.shift();
    history.set(key, points);
  }
}

/** A machine's recorded usage, if any. */
export function usageHistory(machine: {
  zone: string;
  name: string;
}): { begins: Date; load: Samples; memory: Samples } | undefined {
  const points = history.get(keyOf(machine));
  const [first, last] = [points?.[0], points?.at(-1)];
  if (!points || !first || !last) return undefined;
  const timeOf = (step: number): Date => new Date(step * INTERVAL_S * 1000);
  const samples = (select: (point: DataPoint) => number | undefined): Samples => {
    const values = Array<number | null>(last.step - first.step + 1).fill(null);
    points.forEach((point, index) => {
      const end = Math.min(point.step + HOLD_STEPS, points[index + 1]?.step ?? Infinity);
      values.fill(select(point) ?? null, point.step - first.step, end - first.step);
    });
    return { values, every: INTERVAL_S, ends: timeOf(last.step) };
  };
  return {
    begins: timeOf(first.step),
    load: samples((sample) => sample.load),
    memory: samples((sample) => sample.memory),
  };
}

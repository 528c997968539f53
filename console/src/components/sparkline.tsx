// A small line of recent values. It starts at 0, and gaps stay gaps.

import type { VNode } from "preact";
import "./sparkline.css";

/** Evenly spaced samples, oldest first; null marks a gap. */
export interface Samples {
  values: readonly (number | null)[];
  /** The sampling interval, in seconds. */
  every: number;
  /** The time of the last value. */
  ends: Date;
}

const WIDTH = 132;
const HEIGHT = 38;
/** The maximum number of points drawn; longer series are downsampled. */
const POINTS = 60;

/** Averages adjacent values, so that at most `maxPoints` remain. */
export function downsample(
  values: readonly (number | null)[],
  maxPoints: number,
): (number | null)[] {
  const step = Math.ceil(values.length / maxPoints);
  if (step <= 1) return [...values];
  // Buckets are aligned to the end, so that the newest one is always full.
  const first = values.length % step;
  const groups = [
    values.slice(0, first),
    ...Array.from({ length: Math.floor(values.length / step) }, (_, index) =>
      values.slice(first + index * step, first + (index + 1) * step),
    ),
  ].filter((item) => item.length);
  return groups.map((group) => {
    const present = group.filter((value) => value !== null);
    return present.length ? present.reduce((sum, value) => sum + value, 0) / present.length : null;
  });
}

/** `span` is the width of the time axis, in seconds. A shorter history is right-aligned. */
export function Sparkline({
  samples,
  span,
  label,
}: {
  samples: Samples;
  span: number;
  label: string;
}): VNode {
  const values = downsample(samples.values, POINTS);
  const top = Math.max(...values.map((value) => value ?? 0)) * 1.15 || 1;
  const right = WIDTH - 5;
  const covered = Math.min(1, (samples.values.length * samples.every) / span);
  const x = (index: number): number =>
    right - (right * covered * (values.length - 1 - index)) / Math.max(1, values.length - 1);
  const y = (value: number): number => HEIGHT - 2 - ((HEIGHT - 5) * value) / top;
  const line = values
    .map((value, index) =>
      value === null
        ? ""
        : `${index === 0 || (values[index - 1] ?? null) === null ? "M" : "L"}${x(index).toFixed(1)} ${y(value).toFixed(1)}`,
    )
    .join("");
  const last = values.at(-1) ?? null;
  return (
    <svg
      class="spark"
      width={WIDTH}
      height={HEIGHT}
      viewBox={`0 0 ${WIDTH} ${HEIGHT}`}
      role="img"
      aria-label={label}
    >
      <path class="base" d={`M0 ${HEIGHT - 0.5}h${WIDTH}`} />
      <path class="line" d={line} />
      {last !== null && <circle cx={right} cy={y(last)} r="2.3" />}
    </svg>
  );
}

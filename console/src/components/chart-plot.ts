// uPlot configuration for charts.

import UPlot from "uplot";
import { resolveColour } from "../theme";
import { formatClock, formatQuantity } from "../units";
import type { Line, Props } from "./chart";

/** The upper bound of an axis with no data. */
const MIN_AXIS_RANGE = 1e-6;
/** Tick increments for byte axes: powers of two. */
const BINARY_STEPS = Array.from({ length: 50 }, (_, power) => 2 ** power);
const defaultFormatTime = (time: Date): string => formatClock(time, time);

/** Aligns all lines on one time axis, in seconds. */
export function alignData(lines: readonly Line[]): UPlot.AlignedData {
  return UPlot.join(
    lines.map(({ samples: { values, every, ends } }) => {
      const end = Math.round(ends.getTime() / 1000);
      return [values.map((_, index) => end - every * (values.length - 1 - index)), [...values]];
    }),
  );
}

/** `latest` holds the current props, because uPlot's callbacks also run between renders. */
export function plotOptions(container: HTMLElement, latest: { current: Props }): UPlot.Options {
  const { lines, unit, height = 130, cursor, formatTime = defaultFormatTime } = latest.current;
  const axis = {
    stroke: resolveColour("--soft", container),
    font: `11px ${getComputedStyle(container).fontFamily}`,
    ticks: { show: false },
    grid: { stroke: resolveColour("--line", container), width: 1 },
  };
  const down = {
    soft: resolveColour("--down-soft", container),
    line: resolveColour("--down-cell", container),
    text: resolveColour("--down", container),
  };
  return {
    width: container.clientWidth,
    height,
    // The right padding fits half of the last tick label.
    padding: [8, 22, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false }, points: { size: 6 } },
    scales: {
      x: {
        range: () => [latest.current.from.getTime() / 1000, latest.current.to.getTime() / 1000],
      },
      y: { range: (_, __, max) => [0, latest.current.max ?? Math.max(MIN_AXIS_RANGE, max * 1.1)] },
    },
    axes: [
      {
        ...axis,
        size: 26,
        gap: 8,
        grid: { show: false },
        space: 70,
        values: (_, times) => times.map((time) => formatTime(new Date(time * 1000))),
      },
      {
        ...axis,
        size: 62,
        gap: 6,
        space: 32,
        ...(unit.startsWith("bytes") && { incrs: BINARY_STEPS }),
        values: (_, values) => values.map((value) => formatQuantity(value, unit)),
      },
    ],
    series: [
      {},
      ...lines.map(({ name, tone = "accent", isDashed }) => {
        const stroke = resolveColour(`--${tone}`, container);
        return {
          label: name,
          stroke,
          width: 1.7,
          points: { show: false },
          ...(isDashed && { dash: [5, 4] }),
          ...(lines.length === 1 && {
            fill: stroke.replace("rgb(", "rgba(").replace(")", ", 0.1)"),
          }),
        };
      }),
    ],
    hooks: {
      drawClear: [
        (plot) => {
          const { cutoff } = latest.current;
          if (!cutoff) return;
          const { left, top, width, height: plotHeight } = plot.bbox;
          const x = plot.valToPos(cutoff.at.getTime() / 1000, "x", true);
          plot.ctx.fillStyle = down.soft;
          plot.ctx.fillRect(x, top, left + width - x, plotHeight);
        },
      ],
      draw: [
        (plot) => {
          const { cutoff } = latest.current;
          if (!cutoff) return;
          const {
            ctx,
            bbox: { left, top, height: plotHeight },
          } = plot;
          const x = plot.valToPos(cutoff.at.getTime() / 1000, "x", true);
          // Preserve the font and alignment that uPlot set for the axes.
          ctx.save();
          ctx.fillStyle = down.line;
          ctx.fillRect(x - devicePixelRatio, top, 1.5 * devicePixelRatio, plotHeight);
          ctx.fillStyle = down.text;
          ctx.font = `600 ${11 * devicePixelRatio}px ${getComputedStyle(container).fontFamily}`;
          ctx.textBaseline = "top";
          const isLeft = x - left > ctx.measureText(cutoff.label).width + 12 * devicePixelRatio;
          ctx.textAlign = isLeft ? "right" : "left";
          ctx.fillText(
            cutoff.label,
            x + (isLeft ? -6 : 6) * devicePixelRatio,
            top + 4 * devicePixelRatio,
          );
          ctx.restore();
        },
      ],
      setCursor: [
        (plot) => {
          if (!plot.over.matches(":hover")) return;
          const { left = -1 } = plot.cursor;
          cursor.value = left < 0 ? undefined : new Date(plot.posToVal(left, "x") * 1000);
        },
      ],
      ready: [
        (plot) =>
          plot.over.addEventListener("pointerleave", () => {
            cursor.value = undefined;
          }),
      ],
    },
  };
}

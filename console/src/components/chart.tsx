// Values over time, with axes and units. The charts of a page share a cursor.

import type { Signal } from "@preact/signals";
import type { VNode } from "preact";
import { useEffect, useRef } from "preact/hooks";
import UPlot from "uplot";
import "uplot/dist/uPlot.min.css";
import { paletteVersion } from "../theme";
import { formatClock, formatQuantity, type Unit } from "../units";
import { plotOptions, alignData } from "./chart-plot";
import type { Samples } from "./sparkline";
import "./chart.css";

export interface Line {
  name: string;
  samples: Samples;
  /** Its colour; the accent by default. */
  tone?: "accent" | "soft" | "up" | "down" | "doubt";
  isDashed?: boolean;
}

export interface Props {
  title: string;
  lines: readonly Line[];
  unit: Unit;
  from: Date;
  to: Date;
  /** The y-axis maximum; fits the data by default. */
  max?: number;
  height?: number;
  /** Marks the time after which there is no data. */
  cutoff?: { at: Date; label: string };
  /** The hovered time, shared by all charts on the page. */
  cursor: Signal<Date | undefined>;
  /** Formats times; the default gives `14:05`. */
  formatTime?: (time: Date) => string;
}

const defaultFormatTime = (time: Date): string => formatClock(time, time);

export function Chart(props: Props): VNode {
  const {
    title,
    lines,
    unit,
    from,
    to,
    max,
    height = 130,
    cutoff,
    cursor,
    formatTime = defaultFormatTime,
  } = props;
  const containerRef = useRef<HTMLDivElement>(null);
  const plot = useRef<UPlot | undefined>(undefined);
  // Redraws between renders, such as on pointer moves, need the latest props.
  const latest = useRef(props);
  latest.current = props;
  const layoutKey = JSON.stringify([
    unit,
    height,
    paletteVersion.value,
    lines.map((line) => [line.name, line.tone, line.isDashed]),
  ]);
  useEffect(() => {
    const { current } = containerRef;
    if (!current) return;
    const instance = (plot.current = new UPlot(
      plotOptions(current, latest),
      alignData(latest.current.lines),
      current,
    ));
    const observer = new ResizeObserver(() =>
      instance.setSize({ width: current.clientWidth, height }),
    );
    observer.observe(current);
    const unsubscribe = cursor.subscribe((time) => {
      if (instance.over.matches(":hover")) return;
      instance.setCursor(
        { left: time ? instance.valToPos(time.getTime() / 1000, "x") : -10, top: 0 },
        false,
      );
    });
    return () => {
      unsubscribe();
      observer.disconnect();
      instance.destroy();
    };
  }, [layoutKey, cursor]);
  useEffect(
    () => plot.current?.setData(alignData(lines)),
    [lines, from.getTime(), to.getTime(), max, cutoff?.at.getTime()],
  );
  const readings = lines.flatMap(({ name, tone = "accent", samples: { values, every, ends } }) => {
    const stepsBack = cursor.value ? (ends.getTime() - cursor.value.getTime()) / 1000 / every : 0;
    const value = values[values.length - 1 - Math.round(stepsBack)] ?? undefined;
    return value === undefined ? [] : [{ name, tone, label: formatQuantity(value, unit) }];
  });
  const description = readings.map(({ name, label }) => `${name} ${label}`).join(", ") || "no data";
  return (
    <figure class="chart">
      <figcaption>
        <b>{title}</b>
        {cursor.value && <time>{formatTime(cursor.value)}</time>}
        {readings.map(({ name, tone, label }) => (
          <span key={name}>
            {lines.length > 1 && <i class={tone} />}
            {lines.length > 1 && `${name} `}
            {label}
          </span>
        ))}
        {readings.length === 0 && <span>no data</span>}
      </figcaption>
      <div
        ref={containerRef}
        role="img"
        aria-label={`${title} over time: ${description}`}
        style={{ height: `${height}px` }}
      />
    </figure>
  );
}

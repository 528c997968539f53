// Charts of the last hour, with a shared cursor. Clicking selects that time in the log.

import { type Signal, useSignal } from "@preact/signals";
import type { VNode } from "preact";
import { useEffect } from "preact/hooks";
import type { Series } from "../../api-types";
import { Chart, type Line } from "../../components/chart";
import { EmptyState } from "../../components/empty-state";
import { Panel } from "../../components/panel";
import { useData } from "../../data";
import { charts } from "../../fleet/sources";
import type { Unit } from "../../units";

const HOUR_S = 3600;
/** The minimum time window, for an agent that has just started. */
const MIN_WINDOW_S = 600;
const HEIGHT = 170;
const CHARTS: readonly {
  title: string;
  unit: Unit;
  lines: readonly { name: string; series: Series; tone?: Line["tone"] }[];
}[] = [
  {
    title: "Messages",
    unit: "per second",
    lines: [
      { name: "received", series: "messages_delivered" },
      { name: "published", series: "messages_published", tone: "soft" },
    ],
  },
  {
    title: "Traffic",
    unit: "bytes/s",
    lines: [
      { name: "received", series: "received_bytes" },
      { name: "sent", series: "sent_bytes", tone: "soft" },
    ],
  },
  {
    title: "Retransmissions and losses",
    unit: "per second",
    lines: [
      { name: "packets repaired", series: "repairs_sent" },
      { name: "unrecovered", series: "packets_lost", tone: "down" },
    ],
  },
];

interface Props {
  /** The selected time. */
  at: Date | undefined;
  onSelect: (at: Date) => void;
}

export function Rates({ at, onSelect }: Props): VNode {
  const { value, error } = useData(charts);
  const cursor = useSignal<Date | undefined>(undefined);
  const ends = value ? new Date(value.ends) : new Date(0);
  const sampleCount = Math.max(0, ...Object.values(value?.series ?? {}).map((item) => item.length));
  const span = Math.min(HOUR_S, Math.max(MIN_WINDOW_S, sampleCount * (value?.every ?? 0)));
  const from = new Date(ends.getTime() - 1000 * span);
  usePinnedCursor(cursor, at && at >= from && at <= ends ? at : undefined, ends);
  if (!value)
    return (
      <Panel>
        <EmptyState
          kind={error ? "failed" : "loading"}
          message={error?.message ?? "The charts are loading"}
        />
      </Panel>
    );
  return (
    <div
      class="panel charts"
      // The log's time input is the keyboard equivalent.
      onClick={() => {
        const selected = cursor.peek();
        if (selected) onSelect(selected);
      }}
    >
      {CHARTS.map(({ title, unit, lines }) => (
        <Chart
          key={title}
          title={title}
          unit={unit}
          from={from}
          to={ends}
          height={HEIGHT}
          cursor={cursor}
          lines={lines.map(({ name, series, tone }) => ({
            name,
            samples: { values: value.series[series] ?? [], every: value.every, ends },
            ...(tone && { tone }),
          }))}
        />
      ))}
      <p class="second">Click a chart to see what happened at that time.</p>
    </div>
  );
}

/** Pins the cursor to a time while no chart is hovered. Reapplied when `ends` shifts the charts. */
function usePinnedCursor(cursor: Signal<Date | undefined>, at: Date | undefined, ends: Date): void {
  useEffect(() => {
    if (!at) return;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const restore = (): void => {
      // A new object forces the charts to redraw the cursor.
      cursor.value ??= new Date(at);
    };
    const unsubscribe = cursor.subscribe((time) => {
      // Deferred until the chart that the pointer left has cleared its own cursor.
      if (!time) timer = setTimeout(restore);
    });
    return () => {
      unsubscribe();
      clearTimeout(timer);
      if (cursor.peek()?.getTime() === at.getTime()) cursor.value = undefined;
    };
  }, [cursor, at?.getTime(), ends.getTime()]);
}

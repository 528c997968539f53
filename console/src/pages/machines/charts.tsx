// Load and memory of one machine over time, beside the means of its region.

import { useSignal } from "@preact/signals";
import type { VNode } from "preact";
import type { Series } from "../../api-types";
import { Chart, type Line } from "../../components/chart";
import type { Samples } from "../../components/sparkline";
import { useData } from "../../data";
import { type Machine } from "../../fleet/model";
import { asNumber } from "../../values";
import { displayName } from "../../fleet/names";
import { agent, charts } from "../../fleet/sources";
import { now } from "../../now";
import { formatBytes, formatClock } from "../../units";
import { INTERVAL_S, usageHistory, recordUsage } from "./usage-history";

const HOUR_MS = 3_600_000;
/** The charts' minimum time window. */
const MIN_WINDOW_MS = 300_000;

export function Charts({ machine }: { machine: Machine }): VNode | null {
  const { value: agentInfo } = useData(agent);
  const { value: means } = useData(charts);
  const cursor = useSignal<Date | undefined>(undefined);
  // Idempotent within a sampling interval.
  recordUsage([machine], { isOpen: true });
  const history = usageHistory(machine);
  const region = agentInfo?.region === machine.zone ? means : undefined;
  if (!history && !region) return null;
  const to = now.value;
  const begins = history?.begins.getTime() ?? Infinity;
  const hourAgo = to.getTime() - HOUR_MS;
  const from = new Date(
    region ? hourAgo : Math.max(hourAgo, Math.min(begins, to.getTime() - MIN_WINDOW_MS)),
  );
  const { since } = machine;
  const cutoff = since && { at: since, label: `no data since ${formatClock(since, to)}` };
  const chart = (title: string, own: Samples | undefined, mean: Series): VNode => {
    const lines: Line[] = [
      { name: displayName(machine), samples: own ?? { values: [], every: INTERVAL_S, ends: to } },
    ];
    const values = region?.series[mean];
    if (region && values) {
      const samples = { values, every: region.every, ends: new Date(region.ends) };
      lines.push({ name: "its region", samples, tone: "soft", isDashed: true });
    }
    const isOverloaded = lines.some((line) =>
      line.samples.values.some((value) => (value ?? 0) > 1),
    );
    return (
      <Chart
        title={title}
        lines={lines}
        unit="share"
        from={from}
        to={to}
        height={112}
        cursor={cursor}
        {...(!isOverloaded && { max: 1 })}
        {...(cutoff && { cutoff })}
      />
    );
  };
  const memory = asNumber(machine.attributes.memory);
  return (
    <div class="charts">
      {chart("Load", history?.load, "load")}
      {chart(
        memory === undefined ? "Memory in use" : `Memory in use, of ${formatBytes(memory)}`,
        history?.memory,
        "memory_used",
      )}
      {begins > hourAgo + MIN_WINDOW_MS && (
        <p class="second">
          Agents keep no history of single machines.{" "}
          {history
            ? `This page has watched it since ${formatClock(history.begins, to)}.`
            : "This page was opened after it went down."}
        </p>
      )}
    </div>
  );
}

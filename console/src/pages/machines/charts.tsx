// Load and memory of one machine over time, beside the means of its region.

import { useSignal } from "@preact/signals";
import type { VNode } from "preact";
import type { Series } from "../../answers";
import { Chart, type Line } from "../../components/chart";
import type { Samples } from "../../components/sparkline";
import { useData } from "../../data";
import { number, type Machine } from "../../fleet/model";
import { displayName } from "../../fleet/names";
import { agent, charts } from "../../fleet/sources";
import { now } from "../../now";
import { bytes, clock } from "../../units";
import { EVERY_S, pastOf, remember } from "./past";

const HOUR_MS = 3_600_000;
/** The time that a chart shows at least. */
const LEAST_MS = 300_000;

export function Charts({ machine }: { machine: Machine }): VNode | null {
  const { value: told } = useData(agent);
  const { value: means } = useData(charts);
  const cursor = useSignal<Date | undefined>(undefined);
  // A second call within the same step of time changes nothing.
  remember([machine], { isOpen: true });
  const past = pastOf(machine);
  const region = told?.region === machine.zone ? means : undefined;
  if (!past && !region) return null;
  const to = now.value;
  const begins = past?.begins.getTime() ?? Infinity;
  const hourAgo = to.getTime() - HOUR_MS;
  const from = new Date(
    region ? hourAgo : Math.max(hourAgo, Math.min(begins, to.getTime() - LEAST_MS)),
  );
  const { since } = machine;
  const cut = since && { at: since, says: `no data since ${clock(since, to)}` };
  const chart = (title: string, own: Samples | undefined, mean: Series): VNode => {
    const lines: Line[] = [
      { name: displayName(machine), samples: own ?? { values: [], every: EVERY_S, ends: to } },
    ];
    const values = region?.series[mean];
    if (region && values) {
      const samples = { values, every: region.every, ends: new Date(region.ends) };
      lines.push({ name: "its region", samples, tone: "soft", isDashed: true });
    }
    const isFull = lines.some((it) => it.samples.values.some((value) => (value ?? 0) > 1));
    return (
      <Chart
        title={title}
        lines={lines}
        unit="share"
        from={from}
        to={to}
        height={112}
        cursor={cursor}
        {...(!isFull && { max: 1 })}
        {...(cut && { cut })}
      />
    );
  };
  const memory = number(machine.attributes.memory);
  return (
    <div class="charts">
      {chart("Load", past?.load, "load")}
      {chart(
        memory === undefined ? "Memory in use" : `Memory in use, of ${bytes(memory)}`,
        past?.memory,
        "memory_used",
      )}
      {begins > hourAgo + LEAST_MS && (
        <p class="second">
          Agents keep no history of single machines.{" "}
          {past
            ? `This page has watched it since ${clock(past.begins, to)}.`
            : "This page was opened after it went down."}
        </p>
      )}
    </div>
  );
}

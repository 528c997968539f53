// The experiment of `spinglass demo --console`: healthy members stay fast while others sleep.

import { useSignal } from "@preact/signals";
import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { Experiment, ExperimentSettings, ExperimentSample } from "../api-types";
import { api, ApiError } from "../api";
import { Chart, type Line } from "../components/chart";
import { EmptyState } from "../components/empty-state";
import { Stat } from "../components/stat";
import { Source, useData } from "../data";
import { formatCount, formatPercent } from "../units";
import type { Page } from "./page";
import "./experiment.css";

const SLIDERS: readonly (readonly [keyof ExperimentSettings, string])[] = [
  ["sleepers", "Members that sleep"],
  ["asleep", "Of the time, they sleep"],
  ["loss", "Packets lost at each member"],
];
type Rate = "offered" | "healthy" | "healthy_least" | "sleeping";
const LINES: readonly (readonly [Rate, string, Line["tone"], boolean])[] = [
  ["offered", "sent", "soft", true],
  ["healthy", "healthy members, on average", "accent", false],
  ["healthy_least", "the slowest of them", "up", false],
  ["sleeping", "sleeping members, on average", "down", true],
];
/** The delay between the last slider movement and the request. */
const DEBOUNCE_MS = 200;
/** The chart's minimum time window. */
const MIN_WINDOW_S = 60;
/** The chart's right edge. It is fixed while the lines move, so ticks stay at round offsets. */
const NOW = new Date(3_600_000);

const experimentSource = new Source(api.experiment, { intervalMs: 500, throttleMs: 500 });

function View(): VNode {
  const { value: state, error } = useData(experimentSource);
  if (state) return <Dashboard state={state} />;
  if (!error) return <EmptyState kind="loading" message="The experiment is loading" />;
  return error instanceof ApiError && error.status === 404 ? (
    <EmptyState
      kind="none"
      message="This agent has no experiment. This command starts one:"
      command="spinglass demo --console"
    />
  ) : (
    <EmptyState kind="failed" message={error.message} />
  );
}

function Dashboard({ state }: { state: Experiment }): VNode {
  const latest = state.moments.at(-1);
  return (
    <>
      <div>
        <h1>Steady while others sleep</h1>
        <p>
          One member sends; all others receive. Some are stopped and continued in random slots of
          100 ms. Slow members and lost packets should not slow down the healthy ones: their lines
          stay level.
        </p>
      </div>
      <Sliders state={state} />
      <div class="panel">
        <Throughput moments={state.moments} />
      </div>
      <dl class="panel">
        <Stat
          title="Members"
          value={formatCount(state.members)}
          caption={`of which ${formatCount(state.sleepers)} ${state.sleepers === 1 ? "sleeps" : "sleep"}`}
        />
        {latest && (
          <>
            <Stat
              title="Repaired packets"
              value={formatCount(latest.repairs)}
              caption="per second"
            />
            <Stat
              title="Gaps reported to receivers"
              value={formatCount(latest.gaps)}
              caption="per second"
            />
          </>
        )}
      </dl>
    </>
  );
}

function Sliders({ state }: { state: Experiment }): VNode {
  /** Settings that the agent has not applied yet. */
  const [pending, setPending] = useState<ExperimentSettings>();
  const [errorMessage, setErrorMessage] = useState("");
  useEffect(() => {
    if (!pending) return;
    const send = async (): Promise<void> => {
      try {
        await api.updateExperiment(pending);
        setErrorMessage("");
        await experimentSource.reload();
      } catch (error) {
        setErrorMessage(error instanceof Error ? error.message : String(error));
      }
      // Unless the user has moved a slider again.
      setPending((current) => (current === pending ? undefined : current));
    };
    const timer = setTimeout(() => void send(), DEBOUNCE_MS);
    return () => clearTimeout(timer);
  }, [pending]);
  const settings = pending ?? state.knobs;
  return (
    <form>
      {SLIDERS.map(([name, title]) => (
        <label key={name} class="named">
          <span>
            {title}: <b>{formatPercent(settings[name])}</b>
          </span>
          <input
            type="range"
            min={0}
            max={state.most[name]}
            step={0.05}
            value={settings[name]}
            onInput={(event) =>
              setPending({ ...settings, [name]: Number(event.currentTarget.value) })
            }
          />
        </label>
      ))}
      <p role="status" class="bad">
        {errorMessage}
      </p>
    </form>
  );
}

/** Messages per second over time. A line has a gap where its value is unknown. */
function Throughput({ moments }: { moments: readonly ExperimentSample[] }): VNode {
  const cursor = useSignal<Date | undefined>(undefined);
  const [first, last] = [moments[0], moments.at(-1)];
  const elapsed = first && last ? last.at - first.at : 0;
  const windowSeconds = Math.max(MIN_WINDOW_S, elapsed);
  const every = elapsed > 0 ? elapsed / (moments.length - 1) : 1;
  return (
    <Chart
      title="Messages per second"
      unit="number"
      from={new Date(NOW.getTime() - 1000 * windowSeconds)}
      // Padding for the "now" label.
      to={new Date(NOW.getTime() + 25 * windowSeconds)}
      max={1.25 * Math.max(1, ...moments.map((sample) => sample.offered))}
      height={280}
      cursor={cursor}
      formatTime={(time) => {
        const seconds = Math.round((NOW.getTime() - time.getTime()) / 1000);
        return seconds <= 0 ? "now" : `${seconds} s ago`;
      }}
      lines={LINES.map(([field, name, tone, isDashed]) => ({
        name,
        samples: { values: moments.map((sample) => sample[field]), every, ends: NOW },
        isDashed,
        ...(tone && { tone }),
      }))}
    />
  );
}

export const experiment: Page = { title: () => "Experiment", View };

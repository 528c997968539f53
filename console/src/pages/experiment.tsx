// The experiment of `spinglass demo --console`: healthy members stay fast while others sleep.

import { useSignal } from "@preact/signals";
import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { Experiment, Knobs, Moment } from "../answers";
import { api, Problem } from "../api";
import { Chart, type Line } from "../components/chart";
import { Empty } from "../components/empty";
import { Figure } from "../components/figure";
import { Source, useData } from "../data";
import { count, percent } from "../units";
import type { Page } from "./page";
import "./experiment.css";

const KNOBS: readonly (readonly [keyof Knobs, string])[] = [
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
/** A slider is sent when it has rested for this long. */
const PAUSE_MS = 200;
/** The chart shows this time, or more if there is more. */
const SHOWN_S = 60;
/**
 * The chart's right edge. It is fixed, and the lines move: so the axis always has round numbers of
 * seconds before now.
 */
const NOW = new Date(3_600_000);

const experimentNow = new Source(api.experiment, { everyMs: 500, leastMs: 500 });

function View(): VNode {
  const { value: told, error } = useData(experimentNow);
  if (told) return <Running told={told} />;
  if (!error) return <Empty kind="loading" says="The experiment is loading" />;
  return error instanceof Problem && error.status === 404 ? (
    <Empty
      kind="none"
      says="This agent has no experiment. This command starts one:"
      command="spinglass demo --console"
    />
  ) : (
    <Empty kind="failed" says={error.message} />
  );
}

function Running({ told }: { told: Experiment }): VNode {
  const now = told.moments.at(-1);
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
      <Sliders told={told} />
      <div class="panel">
        <Throughput moments={told.moments} />
      </div>
      <dl class="panel">
        <Figure
          title="Members"
          value={count(told.members)}
          of={`of which ${count(told.sleepers)} ${told.sleepers === 1 ? "sleeps" : "sleep"}`}
        />
        {now && (
          <>
            <Figure title="Repaired packets" value={count(now.repairs)} of="per second" />
            <Figure title="Gaps reported to receivers" value={count(now.gaps)} of="per second" />
          </>
        )}
      </dl>
    </>
  );
}

function Sliders({ told }: { told: Experiment }): VNode {
  /** The user's settings, until the experiment has them. */
  const [turned, turn] = useState<Knobs>();
  const [problem, setProblem] = useState("");
  useEffect(() => {
    if (!turned) return;
    const send = async (): Promise<void> => {
      try {
        await api.turn(turned);
        setProblem("");
        await experimentNow.reload();
      } catch (error) {
        setProblem(error instanceof Error ? error.message : String(error));
      }
      // Unless the user has moved a slider again.
      turn((it) => (it === turned ? undefined : it));
    };
    const timer = setTimeout(() => void send(), PAUSE_MS);
    return () => clearTimeout(timer);
  }, [turned]);
  const knobs = turned ?? told.knobs;
  return (
    <form>
      {KNOBS.map(([name, title]) => (
        <label key={name} class="named">
          <span>
            {title}: <b>{percent(knobs[name])}</b>
          </span>
          <input
            type="range"
            min={0}
            max={told.most[name]}
            step={0.05}
            value={knobs[name]}
            onInput={(event) => turn({ ...knobs, [name]: Number(event.currentTarget.value) })}
          />
        </label>
      ))}
      <p role="status" class="bad">
        {problem}
      </p>
    </form>
  );
}

/** Messages per second over time. A line has a gap where its value is unknown. */
function Throughput({ moments }: { moments: readonly Moment[] }): VNode {
  const cursor = useSignal<Date | undefined>(undefined);
  const [first, last] = [moments[0], moments.at(-1)];
  const passed = first && last ? last.at - first.at : 0;
  const shown = Math.max(SHOWN_S, passed);
  const every = passed > 0 ? passed / (moments.length - 1) : 1;
  return (
    <Chart
      title="Messages per second"
      unit="number"
      from={new Date(NOW.getTime() - 1000 * shown)}
      // Room for the word "now".
      to={new Date(NOW.getTime() + 25 * shown)}
      max={1.25 * Math.max(1, ...moments.map((it) => it.offered))}
      height={280}
      cursor={cursor}
      timeSays={(time) => {
        const seconds = Math.round((NOW.getTime() - time.getTime()) / 1000);
        return seconds <= 0 ? "now" : `${seconds} s ago`;
      }}
      lines={LINES.map(([of, name, tone, isDashed]) => ({
        name,
        samples: { values: moments.map((it) => it[of]), every, ends: NOW },
        isDashed,
        ...(tone && { tone }),
      }))}
    />
  );
}

export const experiment: Page = { title: () => "Experiment", View };

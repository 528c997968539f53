// The agent that serves the page: its alarms, traffic and connections, and the log of what it saw.

import type { VNode } from "preact";
import { useEffect, useMemo } from "preact/hooks";
import { Attention } from "../components/attention";
import { StateMark } from "../components/mark";
import { Panel } from "../components/panel";
import { useData } from "../data";
import { agentName } from "../fleet/names";
import { agent, alarms, charts } from "../fleet/sources";
import { ofAlarm } from "../fleet/words";
import { change, type Route } from "../router";
import { several } from "../units";
import { Connections } from "./health/connections";
import { Groups } from "./health/groups";
import { Log, choose, log } from "./health/log";
import { Paths } from "./health/paths";
import { Rates } from "./health/rates";
import { timeOf, written } from "./health/when";
import type { Page } from "./page";
import "./health.css";

/** The events by which a reader takes over the scrolling. */
const INPUTS = ["wheel", "touchstart", "pointerdown", "keydown"];

/** Scrolls to a section, and again when parts above it load late and move it. Returns the stop. */
function keepInView(id: string): () => void {
  const section = document.getElementById(id);
  // The first call is in the next frame, after the shell has scrolled to the top of a new page.
  const observer = new ResizeObserver(() => section?.scrollIntoView());
  const page = section?.closest(".columns");
  if (page) observer.observe(page);
  const stop = (): void => {
    observer.disconnect();
    for (const input of INPUTS) removeEventListener(input, stop);
  };
  for (const input of INPUTS) addEventListener(input, stop, { passive: true });
  return stop;
}

function View({
  route: {
    parameters: { section, at: when },
  },
}: {
  route: Route;
}): VNode {
  const { value: told } = useData(agent);
  const { value: active } = useData(alarms);
  const parts = [useData(alarms), useData(charts), useData(log)];
  const areLoaded = parts.every((it) => it.value ?? it.error);
  const at = useMemo(() => timeOf(when, new Date()), [when]);
  useEffect(() => {
    // 14:05 is another time tomorrow, and in other places.
    if (at && written(at) !== when) change({ at: written(at) });
  }, [at]);
  const wanted = section ?? (at && "log");
  useEffect(() => {
    if (wanted === undefined || !areLoaded) return;
    return keepInView(wanted);
  }, [wanted, at?.getTime(), areLoaded]);
  const name = agentName(told) ?? "this agent";
  return (
    <div class="columns">
      <div class="first">
        <div>
          {active ? (
            <h1>
              <StateMark kind={active.length ? "alarm" : "well"} size={24} />
              <span>
                {active.length ? several(active.length, "alarm") : "No alarms"} at {name}
              </span>
            </h1>
          ) : (
            <h1>Health of {name}</h1>
          )}
          <p class="second">This page shows what {name} itself measures and receives.</p>
        </div>
        {active && <Attention concerns={active.map((it) => ofAlarm(it, told))} />}
        <Rates at={at} onChoose={choose} />
        <Paths />
        <Groups />
        <Panel id="connections" title="Connections">
          <Connections told={told} />
        </Panel>
        <p class="second">
          All counters are at <a href="metrics">/metrics</a>, for Prometheus.
        </p>
      </div>
      <Log at={at} />
    </div>
  );
}

export const health: Page = { title: () => "Health", View };

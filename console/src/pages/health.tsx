// The verdict with its remedies, and the local agent's traffic, connections and event log.

import type { VNode } from "preact";
import { useEffect, useMemo } from "preact/hooks";
import { IssueList } from "../components/issue-list";
import { Headline } from "../components/headline";
import { Panel } from "../components/panel";
import { useData } from "../data";
import { agentName } from "../fleet/names";
import { agent, alarms, charts, useFleet, useVerdict } from "../fleet/sources";
import { listIssues } from "../fleet/status";
import { setParameters, type Route } from "../router";
import { Connections } from "./health/connections";
import { Groups } from "./health/groups";
import { Log, selectTime, log } from "./health/log";
import { Paths } from "./health/paths";
import { Rates } from "./health/rates";
import { parseTimeParameter, formatTimeParameter } from "./health/time-parameter";
import type { Page } from "./page";
import "./health.css";

/** Events that indicate the user has taken over scrolling. */
const USER_SCROLL_EVENTS = ["wheel", "touchstart", "pointerdown", "keydown"];

/** Keeps a section in view while content above it loads. Returns a cleanup function. */
function keepInView(id: string): () => void {
  const section = document.getElementById(id);
  // The first call is in the next frame, after the shell has scrolled to the top of a new page.
  const observer = new ResizeObserver(() => section?.scrollIntoView());
  const page = section?.closest(".columns");
  if (page) observer.observe(page);
  const cleanup = (): void => {
    observer.disconnect();
    for (const input of USER_SCROLL_EVENTS) removeEventListener(input, cleanup);
  };
  for (const input of USER_SCROLL_EVENTS) addEventListener(input, cleanup, { passive: true });
  return cleanup;
}

function View({
  route: {
    parameters: { section, at: timeParameter },
  },
}: {
  route: Route;
}): VNode {
  const { value: agentInfo } = useData(agent);
  const { value: active = [] } = useData(alarms);
  const fleet = useFleet();
  const current = useVerdict(fleet);
  const queries = [useData(alarms), useData(charts), useData(log)];
  const areLoaded = queries.every((item) => item.value ?? item.error);
  const at = useMemo(() => parseTimeParameter(timeParameter, new Date()), [timeParameter]);
  useEffect(() => {
    // Make the URL absolute: "14:05" depends on the date and time zone.
    if (at && formatTimeParameter(at) !== timeParameter)
      setParameters({ at: formatTimeParameter(at) });
  }, [at]);
  const targetSection = section ?? (at && "log");
  useEffect(() => {
    if (targetSection === undefined || !areLoaded) return;
    return keepInView(targetSection);
  }, [targetSection, at?.getTime(), areLoaded]);
  const name = agentName(agentInfo) ?? "this agent";
  return (
    <div class="columns">
      <div class="first">
        <div>
          {fleet ? <Headline fleet={fleet} current={current} /> : <h1>Health of {name}</h1>}
          <p class="second">This page shows what {name} itself measures and receives.</p>
        </div>
        {fleet && <IssueList issues={listIssues(fleet, active, agentInfo, current?.reasons)} />}
        <Rates at={at} onSelect={selectTime} />
        <Paths />
        <Groups />
        <Panel id="connections" title="Connections">
          <Connections agentInfo={agentInfo} />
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

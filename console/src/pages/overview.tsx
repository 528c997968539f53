// The landing page: fleet status, issues, the map and recent events.

import type { VNode } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import type { Agent } from "../api-types";
import { IssueList } from "../components/issue-list";
import { SegmentedControl } from "../components/segmented-control";
import { Command, shellQuote } from "../components/command";
import { EmptyState } from "../components/empty-state";
import { MachineCard } from "../components/machine-card";
import { Headline } from "../components/headline";
import { Panel } from "../components/panel";
import { StatusIcon } from "../components/status-icon";
import { Timeline } from "../components/timeline";
import { useData } from "../data";
import { findZone, machinesOf, type Zone } from "../fleet/model";
import { hostNames } from "../fleet/names";
import {
  agent,
  alarms,
  attributeNames,
  lastHour,
  useFleet,
  useRegion,
  setExtraAttribute,
  useVerdict,
} from "../fleet/sources";
import { listIssues, timelineEntries } from "../fleet/status";
import { useKey } from "../keyboard";
import { Legend } from "../map/legend";
import { RegionMap } from "../map/machines";
import { Treemap } from "../map/treemap";
import { now } from "../now";
import { setParameters, navigate, pageUrl, zoneUrl, type Route } from "../router";
import { formatClock, formatCount } from "../units";
import { Parts } from "./overview/parts";
import { Stats } from "./overview/stats";
import type { Page } from "./page";
import "./overview.css";

/** Up to this number of machines each has a card, and there is no map. */
const CARDS_MAX = 12;
/** Fleets up to this size get instructions for adding a machine. */
const ONBOARDING_MAX = 3;
const ENTRIES_MAX = 8;

function View({ route }: { route: Route }): VNode {
  const fleet = useFleet();
  const { value: agentInfo } = useData(agent);
  const { value: activeAlarms = [] } = useData(alarms);
  const currentVerdict = useVerdict(fleet);
  const [highlighted, setHighlighted] = useState<string>();
  if (!fleet) return <EmptyState kind="loading" message="The fleet is loading" />;
  const path = `/${route.path.join("/")}`;
  const cutOff = activeAlarms.find(({ kind }) => kind === "cut_off");
  return (
    <div class="columns">
      <div class="first">
        <Headline fleet={fleet} current={currentVerdict} />
        {cutOff && <CutOffNotice since={new Date(cutOff.since)} />}
        <Parts fleet={fleet} current={currentVerdict} isCutOff={cutOff !== undefined} />
        <IssueList issues={listIssues(fleet, activeAlarms, agentInfo, currentVerdict?.reasons)} />
        <Regions
          fleet={fleet}
          path={path}
          colourBy={route.parameters.by ?? "health"}
          highlighted={highlighted}
        />
        {fleet.total <= ONBOARDING_MAX && agentInfo && <AddMachine agentInfo={agentInfo} />}
      </div>
      <aside aria-label="Now and in the last hour">
        <Stats fleet={fleet} agentInfo={agentInfo} />
        <LastHour onHover={setHighlighted} />
      </aside>
    </div>
  );
}

/** An isolated agent cannot detect failures, so it still counts all machines as up. */
function CutOffNotice({ since }: { since: Date }): VNode {
  return (
    <p class="panel cut-off" role="status">
      <StatusIcon kind="doubtful" />
      <span>
        <b>This agent has been cut off from all others since {formatClock(since)}.</b> The counts
        and the states of other machines are the last that it knew.
      </span>
    </p>
  );
}

interface RegionsProps {
  fleet: Zone;
  /** The zone that is shown. */
  path: string;
  colourBy: string;
  highlighted: string | undefined;
}

const COLOUR_OPTIONS = [
  { value: "health", label: "Health" },
  { value: "load", label: "Load" },
  { value: "memory", label: "Memory" },
  { value: "version", label: "Version" },
];
/** Attributes that have a dedicated option, or are unique to each machine. */
const EXCLUDED_ATTRIBUTES = new Set([
  "agent",
  "contacts",
  "depth",
  "hostname",
  "id",
  "load",
  "memory_used",
  "nmembers",
  "unheard",
]);

function Regions({ fleet, path, colourBy, highlighted }: RegionsProps): VNode {
  const found = useMemo(() => findZone(fleet, path), [fleet, path]);
  const zone = useRegion(found);
  const names = attributeNames.value;
  useEffect(
    () =>
      setExtraAttribute(
        COLOUR_OPTIONS.some((item) => item.value === colourBy) ? undefined : colourBy,
      ),
    [colourBy],
  );
  useKey("Escape", () => {
    if (path !== "/") navigate(zoneUrl(path.slice(0, path.lastIndexOf("/"))));
  });
  if (!zone) {
    return (
      <Panel title={<Breadcrumbs path={path} />}>
        <EmptyState kind="none" message={`No agent knows the zone ${path}.`} />
      </Panel>
    );
  }
  const machines = machinesOf(zone);
  if (fleet.total <= CARDS_MAX) {
    return (
      <>
        {path !== "/" && (
          <h2 class="where">
            <Breadcrumbs path={path} />
          </h2>
        )}
        <div class="cards">
          {machines.map((machine) => (
            <MachineCard
              key={machine.member ?? `${machine.zone}/${machine.name}`}
              machine={machine}
            />
          ))}
        </div>
      </>
    );
  }
  const others = names
    .filter((name) => !EXCLUDED_ATTRIBUTES.has(name))
    .map((name) => ({ value: name, label: name }));
  // In large fleets only per-zone aggregates are loaded.
  const isDetailed = machines.length >= zone.total / 2;
  const choice = zone.isRegion ? undefined : (
    <SegmentedControl
      title="Colour"
      value={colourBy}
      options={isDetailed ? COLOUR_OPTIONS : COLOUR_OPTIONS.slice(0, 3)}
      others={isDetailed ? others : []}
      onChange={(value) => setParameters({ by: value === "health" ? undefined : value })}
    />
  );
  const title = COLOUR_OPTIONS.find((item) => item.value === colourBy)?.label ?? colourBy;
  return (
    <Panel class="regions" title={<Breadcrumbs path={path} zone={zone} />} actions={choice}>
      <div class="inside">
        {zone.isRegion ? (
          <RegionMap zone={zone} />
        ) : (
          <>
            <Treemap zone={zone} colourBy={colourBy} highlighted={highlighted} />
            <Legend
              zone={zone}
              colourBy={colourBy}
              title={title}
              hint="Each square is a machine. Click a region to look inside."
            />
          </>
        )}
      </div>
    </Panel>
  );
}

/** Links from the root to a zone. */
function Breadcrumbs({ path, zone }: { path: string; zone?: Zone }): VNode {
  if (path === "/") return <>Regions</>;
  const parts = path.slice(1).split("/");
  const { down, doubtful } = zone?.counts ?? { down: 0, doubtful: 0 };
  return (
    <span class="path">
      <a href={zoneUrl("/")}>All regions</a>
      {parts.map((part, index) => (
        <span key={part}>
          {" / "}
          {index < parts.length - 1 ? (
            <a href={zoneUrl(`/${parts.slice(0, index + 1).join("/")}`)}>{part}</a>
          ) : (
            part
          )}
        </span>
      ))}
      {zone && (
        <small>
          {formatCount(zone.total)} machines{down > 0 && `, ${down} down`}
          {doubtful > 0 && `, ${doubtful} suspect`}
        </small>
      )}
    </span>
  );
}

function LastHour({ onHover }: { onHover: (zone?: string) => void }): VNode {
  const { value: history, error } = useData(lastHour);
  const entries = useMemo(
    () => timelineEntries(history?.events ?? []).slice(0, ENTRIES_MAX),
    [history, hostNames.value],
  );
  return (
    <Panel class="last-hour" title="Last hour">
      {!history ? (
        <EmptyState
          kind={error ? "failed" : "loading"}
          message={error?.message ?? "Events are loading"}
        />
      ) : entries.length ? (
        <Timeline entries={entries} onHover={(entry) => onHover(entry?.zone)} />
      ) : (
        <EmptyState
          kind="none"
          message={`Nothing has happened since ${formatClock(
            new Date(Math.max(Date.parse(history.begins), now.value.getTime() - 3_600_000)),
          )}.`}
        />
      )}
      <a class="more" href={pageUrl("health", [], { section: "log" })}>
        Earlier events
      </a>
    </Panel>
  );
}

const DEFAULT_PORT = /:7710$/;
const LOOPBACK = /^(127\.|\[::1\])/;

function AddMachine({ agentInfo: { address, region } }: { agentInfo: Agent }): VNode {
  const start = `spinglass agent --group-key group.key --region ${shellQuote(region)} --bind`;
  const wildcard = shellQuote(address.startsWith("[") ? "[::]" : "0.0.0.0");
  const seed = shellQuote(address.replace(DEFAULT_PORT, ""));
  return (
    <Panel class="add" title="Add a machine">
      {LOOPBACK.test(address) ? (
        <div class="inside">
          <p class="second">
            Other machines can't reach this agent at {address}. Make a group key, and start the
            agent again with this machine's address.
          </p>
          <Command text="spinglass keygen --group group.key" />
          <Command text={`${start} ADDRESS`} />
        </div>
      ) : (
        <div class="inside">
          <Command text={`${start} ${wildcard} --seeds ${seed}`} />
          <p class="second">Run this there. Both need the same group key.</p>
        </div>
      )}
    </Panel>
  );
}

export const overview: Page = {
  title: ({ path }) => (path.length ? `/${path.join("/")}` : "Overview"),
  View,
};

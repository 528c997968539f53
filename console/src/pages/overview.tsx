// The first page: how the fleet is, what needs a person, where, and what happened.

import type { VNode } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import type { Agent, Alarm, History } from "../answers";
import { Attention } from "../components/attention";
import { Choice } from "../components/choice";
import { Command, shellQuoted } from "../components/command";
import { Empty } from "../components/empty";
import { MachineCard } from "../components/machine-card";
import { StateMark } from "../components/mark";
import { Panel } from "../components/panel";
import { Timeline } from "../components/timeline";
import { useData } from "../data";
import { find, machinesOf, regionsOf, type Zone } from "../fleet/model";
import { displayName, hostNames } from "../fleet/names";
import { outageHeadline, outages } from "../fleet/outages";
import {
  agent,
  alarms,
  attributeNames,
  fleetServices,
  lastHour,
  storeStatus,
  useFleet,
  useRegion,
  wantAttribute,
} from "../fleet/sources";
import { concerns, entries, verdict } from "../fleet/words";
import { useKey } from "../keys";
import { Legend } from "../map/legend";
import { RegionMap } from "../map/machines";
import { Treemap } from "../map/treemap";
import { now } from "../now";
import { change, go, to, toZone, type Route } from "../router";
import { clock, count, several, span } from "../units";
import { Figures } from "./overview/figures";
import type { Page } from "./page";
import "./overview.css";

/** Up to this number of machines each has a card, and there is no map. */
const CARDS_MAX = 12;
/** A fleet this small probably still grows. */
const YOUNG_MAX = 3;
const ENTRIES_MAX = 8;

function View({ route }: { route: Route }): VNode {
  const fleet = useFleet();
  const { value: told } = useData(agent);
  const { value: active = [] } = useData(alarms);
  const { value: past } = useData(lastHour);
  const { value: store } = useData(storeStatus);
  const { value: services = [] } = useData(fleetServices);
  const [pointed, point] = useState<string>();
  if (!fleet) return <Empty kind="loading" says="The fleet is loading" />;
  const path = `/${route.path.join("/")}`;
  return (
    <div class="columns">
      <div class="first">
        <Summary
          fleet={fleet}
          active={active}
          past={past}
          outage={outageHeadline(store, services)}
        />
        <Attention
          concerns={[...outages(store, services, active), ...concerns(fleet, active, told)]}
        />
        <Regions fleet={fleet} path={path} by={route.parameters.by ?? "health"} pointed={pointed} />
        {fleet.total <= YOUNG_MAX && told && <AddMachine told={told} />}
      </div>
      <aside aria-label="Now and in the last hour">
        <Figures fleet={fleet} told={told} />
        <LastHour onPoint={point} />
      </aside>
    </div>
  );
}

function Summary({
  fleet,
  active,
  past,
  outage,
}: {
  fleet: Zone;
  active: readonly Alarm[];
  past: History | undefined;
  outage: string | undefined;
}): VNode {
  const { total, counts } = fleet;
  // Machines that are down come first, as the likely cause of an outage.
  const { kind, says } =
    outage !== undefined && counts.down === 0
      ? { kind: "down" as const, says: outage }
      : verdict(fleet, Math.max(active.length, fleet.alarms), now.value);
  const isQuiet = total <= CARDS_MAX && counts.up === total && outage === undefined;
  const regions = regionsOf(fleet).length;
  return (
    <>
      <h1>
        <StateMark kind={kind} size={24} />
        <span>{says}</span>
      </h1>
      {isQuiet ? (
        <p class="counts">{past && quiet(past)}</p>
      ) : (
        <p class="counts">
          <a href={to("machines", [], { state: "up" })}>
            <b>{count(counts.up)}</b> of {several(total, "machine is", "machines are")} up
          </a>
          {counts.doubtful > 0 && (
            <a href={to("machines", [], { state: "doubtful" })}>
              <b>{count(counts.doubtful)}</b> {counts.doubtful === 1 ? "is" : "are"} doubtful
            </a>
          )}
          <span>
            <b>{count(regions)}</b> {regions === 1 ? "region" : "regions"}
          </span>
        </p>
      )}
    </>
  );
}

/** Tells since when nothing has failed, if so. */
function quiet({ begins, events }: History): string {
  const failed = events.filter((it) => it.kind === "failed").at(-1);
  if (failed) return `${displayName(failed)} failed at ${clock(new Date(failed.at))}, and is back.`;
  const seconds = (now.value.getTime() - Date.parse(begins)) / 1000;
  return `Nothing has failed in the last ${seconds >= 3600 ? "hour" : span(Math.max(1, seconds))}.`;
}

interface RegionsProps {
  fleet: Zone;
  /** The zone that is shown. */
  path: string;
  by: string;
  pointed: string | undefined;
}

const COLOURS = [
  { value: "health", label: "Health" },
  { value: "load", label: "Load" },
  { value: "memory", label: "Memory" },
  { value: "version", label: "Version" },
];
/** Attributes that have an entry of their own, or that are different everywhere. */
const NO_COLOURS = new Set([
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

function Regions({ fleet, path, by, pointed }: RegionsProps): VNode {
  const found = useMemo(() => find(fleet, path), [fleet, path]);
  const zone = useRegion(found);
  const names = attributeNames.value;
  useEffect(() => wantAttribute(COLOURS.some((it) => it.value === by) ? undefined : by), [by]);
  useKey("Escape", () => {
    if (path !== "/") go(toZone(path.slice(0, path.lastIndexOf("/"))));
  });
  if (!zone) {
    return (
      <Panel title={<Path path={path} />}>
        <Empty kind="none" says={`No agent knows the zone ${path}.`} />
      </Panel>
    );
  }
  const machines = machinesOf(zone);
  if (fleet.total <= CARDS_MAX) {
    return (
      <>
        {path !== "/" && (
          <h2 class="where">
            <Path path={path} />
          </h2>
        )}
        <div class="cards">
          {machines.map((it) => (
            <MachineCard key={it.member ?? `${it.zone}/${it.name}`} machine={it} />
          ))}
        </div>
      </>
    );
  }
  const others = names
    .filter((name) => !NO_COLOURS.has(name))
    .map((name) => ({ value: name, label: name }));
  // Of machines in large fleets only their zones' numbers are known.
  const isDetailed = machines.length >= zone.total / 2;
  const choice = zone.isRegion ? undefined : (
    <Choice
      title="Colour"
      value={by}
      options={isDetailed ? COLOURS : COLOURS.slice(0, 3)}
      others={isDetailed ? others : []}
      onChange={(value) => change({ by: value === "health" ? undefined : value })}
    />
  );
  const title = COLOURS.find((it) => it.value === by)?.label ?? by;
  return (
    <Panel class="regions" title={<Path path={path} zone={zone} />} actions={choice}>
      <div class="inside">
        {zone.isRegion ? (
          <RegionMap zone={zone} />
        ) : (
          <>
            <Treemap zone={zone} by={by} pointed={pointed} />
            <Legend
              zone={zone}
              by={by}
              title={title}
              hint="Each square is a machine. Click a region to look inside."
            />
          </>
        )}
      </div>
    </Panel>
  );
}

/** The way from the whole fleet to a zone. */
function Path({ path, zone }: { path: string; zone?: Zone }): VNode {
  if (path === "/") return <>Regions</>;
  const parts = path.slice(1).split("/");
  const { down, doubtful } = zone?.counts ?? { down: 0, doubtful: 0 };
  return (
    <span class="path">
      <a href={toZone("/")}>All regions</a>
      {parts.map((part, at) => (
        <span key={part}>
          {" / "}
          {at < parts.length - 1 ? (
            <a href={toZone(`/${parts.slice(0, at + 1).join("/")}`)}>{part}</a>
          ) : (
            part
          )}
        </span>
      ))}
      {zone && (
        <small>
          {count(zone.total)} machines{down > 0 && `, ${down} down`}
          {doubtful > 0 && `, ${doubtful} doubtful`}
        </small>
      )}
    </span>
  );
}

function LastHour({ onPoint }: { onPoint: (zone?: string) => void }): VNode {
  const { value: past, error } = useData(lastHour);
  const shown = useMemo(
    () => entries(past?.events ?? []).slice(0, ENTRIES_MAX),
    [past, hostNames.value],
  );
  return (
    <Panel class="last-hour" title="Last hour">
      {!past ? (
        <Empty kind={error ? "failed" : "loading"} says={error?.message ?? "Events are loading"} />
      ) : shown.length ? (
        <Timeline entries={shown} onPoint={(entry) => onPoint(entry?.zone)} />
      ) : (
        <Empty
          kind="none"
          says={`Nothing has happened since ${clock(
            new Date(Math.max(Date.parse(past.begins), now.value.getTime() - 3_600_000)),
          )}.`}
        />
      )}
      <a class="more" href={to("health", [], { section: "log" })}>
        Earlier events
      </a>
    </Panel>
  );
}

const DEFAULT_PORT = /:7710$/;
const LOOPBACK = /^(127\.|\[::1\])/;

function AddMachine({ told: { address, region } }: { told: Agent }): VNode {
  const start = `spinglass agent --group-key group.key --region ${shellQuoted(region)} --bind`;
  const every = shellQuoted(address.startsWith("[") ? "[::]" : "0.0.0.0");
  const seed = shellQuoted(address.replace(DEFAULT_PORT, ""));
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
          <Command text={`${start} ${every} --seeds ${seed}`} />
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

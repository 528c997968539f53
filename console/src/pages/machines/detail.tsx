// The machine detail panel: status, attributes and commands.

import type { VNode } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { api } from "../../api";
import { CopyButton } from "../../components/command";
import { EmptyState } from "../../components/empty-state";
import { CLOSE_ICON } from "../../components/icons";
import { StatusIcon } from "../../components/status-icon";
import { RichText } from "../../components/rich-text";
import { Timeline } from "../../components/timeline";
import { useQuery, useData, type Data } from "../../data";
import { runningMachine, asText, markDoubtful, type Machine, type Zone } from "../../fleet/model";
import { displayName } from "../../fleet/names";
import { agent, topics } from "../../fleet/sources";
import { pageUrl, zoneUrl } from "../../router";
import { joinList, type Text } from "../../text";
import { attributeRows } from "./attributes";
import { Charts } from "./charts";
import { Commands } from "./commands";
import { sqlLiteral } from "./filter";
import { machineTimeline, log } from "./events";
import { SetAttribute } from "./set-attribute";
import { StatusNotice, Reachability } from "./state";

interface Props {
  name: string;
  /** Its region, or a zone that contains it. */
  zone: string;
  /** The machine's table row, if loaded. */
  machine: Machine | undefined;
  fleet: Zone;
  onClose: () => void;
}

/** As in machines.css: the panel replaces the table. */
const NARROW_QUERY = "(max-width: 1000px)";

export function MachineDetail({ name, zone, machine, fleet, onClose }: Props): VNode {
  const containerRef = useRef<HTMLElement>(null);
  // The agent's own region is always known in full.
  const isLocal = machine?.member !== undefined;
  const { value: row, error } = useRow(name, machine?.zone ?? zone, isLocal);
  const resolved = isLocal || !row ? machine : { ...row, state: machine?.state ?? row.state };
  const title = displayName(resolved ?? { name });
  useEffect(() => {
    if (!matchMedia(NARROW_QUERY).matches) return;
    scrollTo(0, 0);
    containerRef.current?.focus({ preventScroll: true });
  }, [name]);
  return (
    <section ref={containerRef} tabIndex={-1} class="panel one" aria-label={title}>
      <button type="button" class="back" onClick={onClose}>
        ‹ Machines
      </button>
      <header>
        <div class="grow">
          <h2>
            {resolved && <StatusIcon kind={resolved.state} size={16} label={resolved.state} />}{" "}
            {title}
          </h2>
          {resolved && <Breadcrumbs zone={resolved.zone} />}
        </div>
        <CopyButton text={location.href} label="Copy link" />
        <button type="button" class="button closes" aria-label="Close" onClick={onClose}>
          {CLOSE_ICON}
        </button>
      </header>
      {resolved ? (
        <Details machine={resolved} fleet={fleet} />
      ) : error ? (
        <EmptyState kind="failed" message={error.message} />
      ) : row === null ? (
        <EmptyState kind="none" message={`No agent knows ${name}. It may have left.`} />
      ) : (
        <EmptyState kind="loading" message={`${name} is loading`} />
      )}
    </section>
  );
}

/** Maximum number of peers fetched because they suspect this machine. */
const REPORTERS_MAX = 8;

/** Fetches a machine's row from its region; null if there is none. */
function useRow(name: string, zone: string, isLocal: boolean): Data<Machine | null> {
  return useQuery(
    async (signal) => {
      if (isLocal) return null;
      const nameLiteral = sqlLiteral(name);
      const sql =
        `SELECT * FROM hosts WHERE id = ${nameLiteral} OR CONTAINS(unheard, ${nameLiteral}) `
        + `ORDER BY id = ${nameLiteral} DESC LIMIT ${REPORTERS_MAX + 1}`;
      const { rows } = await api.hosts(sql, { zone }, signal);
      const machines = rows.map((attributes) =>
        runningMachine(asText(attributes.zone) ?? zone, attributes),
      );
      return markDoubtful(machines, false).find((machine) => machine.name === name) ?? null;
    },
    [name, zone, isLocal],
    { intervalMs: 15_000, urgentEvents: ["history"] },
  );
}

/** A region's path, with each segment linking to the map. */
function Breadcrumbs({ zone }: { zone: string }): VNode {
  const parts = zone.split("/").slice(1);
  return (
    <nav aria-label="Region">
      {parts.map((part, index) => (
        <span key={index}>
          {index > 0 && " / "}
          <a href={zoneUrl(`/${parts.slice(0, index + 1).join("/")}`)}>
            {index === 0 && "/"}
            {part}
          </a>
        </span>
      ))}
    </nav>
  );
}

function Details({ machine, fleet }: { machine: Machine; fleet: Zone }): VNode {
  const { name, zone, attributes } = machine;
  const { value: agentInfo } = useData(agent);
  const { value: events = [] } = useData(log);
  const timeline = machineTimeline(machine, events);
  const isOwn = agentInfo?.name === name && agentInfo.region === zone;
  const rows = attributeRows(attributes);
  return (
    <>
      <StatusNotice machine={machine} fleet={fleet} />
      <Charts machine={machine} />
      <div>
        <h3>What happened</h3>
        {timeline.length > 0 ? (
          <Timeline entries={timeline} />
        ) : (
          <p class="second">
            {agentInfo?.region === zone
              ? `The log of ${displayName(agentInfo)} has nothing about it.`
              : `Only agents in ${zone} keep a log of it.`}
          </p>
        )}
      </div>
      {machine.state !== "down" && <Reachability machine={machine} fleet={fleet} />}
      {isOwn && <Topics />}
      {rows.length > 0 && (
        <div>
          <h3>Attributes</h3>
          <dl class="facts">
            {rows.map((row) => (
              <div key={row.name}>
                <dt title={row.name}>{row.title}</dt>
                <dd>{row.value}</dd>
              </div>
            ))}
          </dl>
        </div>
      )}
      {isOwn && <SetAttribute />}
      <Commands machine={machine} />
    </>
  );
}

/** The local agent's topics. For other agents only the count is known. */
function Topics(): VNode | null {
  const { value: all = [] } = useData(topics);
  const link = ({ topic }: { topic: string }): { text: string; href: string } => ({
    text: topic,
    href: pageUrl("topics", [topic]),
  });
  const subscribed = all.filter((topic) => topic.subscribed).map(link);
  const published = all.filter((topic) => topic.messages_published > 0).map(link);
  const description: Text = [
    ...(subscribed.length ? ["It subscribes to ", ...joinList(subscribed, 8), ". "] : []),
    ...(published.length ? ["It has published on ", ...joinList(published, 8), "."] : []),
  ];
  if (!description.length) return null;
  return (
    <div>
      <h3>Topics</h3>
      <p>
        <RichText text={description} />
      </p>
    </div>
  );
}

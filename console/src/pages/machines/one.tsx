// One machine: how it is, what it has, and commands about it.

import type { VNode } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { api } from "../../api";
import { CopyButton } from "../../components/command";
import { Empty } from "../../components/empty";
import { CLOSE } from "../../components/icons";
import { StateMark } from "../../components/mark";
import { Says } from "../../components/says";
import { Timeline } from "../../components/timeline";
import { useAnswer, useData, type Data } from "../../data";
import { machine as ofRow, text, withDoubts, type Machine, type Zone } from "../../fleet/model";
import { displayName } from "../../fleet/names";
import { agent, topics } from "../../fleet/sources";
import { to, toZone } from "../../router";
import { list, type Text } from "../../text";
import { factsOf } from "./attributes";
import { Charts } from "./charts";
import { Commands } from "./commands";
import { literal } from "./filter";
import { happenedTo, log } from "./happened";
import { SetAttribute } from "./set";
import { Condition, Hearing } from "./state";

interface Props {
  name: string;
  /** Its region, or a zone that contains it. */
  zone: string;
  /** What the table knows of it, if it is there. */
  machine: Machine | undefined;
  fleet: Zone;
  onClose: () => void;
}

/** As in machines.css: the panel takes the table's place. */
const NARROW = "(max-width: 1000px)";

export function OneMachine({ name, zone, machine, fleet, onClose }: Props): VNode {
  const place = useRef<HTMLElement>(null);
  // The agent's own region is always known in full.
  const isNear = machine?.member !== undefined;
  const { value: row, error } = useRow(name, machine?.zone ?? zone, isNear);
  const shown = isNear || !row ? machine : { ...row, state: machine?.state ?? row.state };
  const title = displayName(shown ?? { name });
  useEffect(() => {
    if (!matchMedia(NARROW).matches) return;
    scrollTo(0, 0);
    place.current?.focus({ preventScroll: true });
  }, [name]);
  return (
    <section ref={place} tabIndex={-1} class="panel one" aria-label={title}>
      <button type="button" class="back" onClick={onClose}>
        ‹ Machines
      </button>
      <header>
        <div class="grow">
          <h2>
            {shown && <StateMark kind={shown.state} size={16} label={shown.state} />} {title}
          </h2>
          {shown && <Path zone={shown.zone} />}
        </div>
        <CopyButton text={location.href} says="Copy link" />
        <button type="button" class="button closes" aria-label="Close" onClick={onClose}>
          {CLOSE}
        </button>
      </header>
      {shown ? (
        <Details machine={shown} fleet={fleet} />
      ) : error ? (
        <Empty kind="failed" says={error.message} />
      ) : row === null ? (
        <Empty kind="none" says={`No agent knows ${name}. It may have left.`} />
      ) : (
        <Empty kind="loading" says={`${name} is loading`} />
      )}
    </section>
  );
}

/** Maximum number of machines that are asked for because they do not hear it. */
const DEAF_MAX = 8;

/** Asks agents of its region for a machine's row; null if there is none. */
function useRow(name: string, zone: string, isNear: boolean): Data<Machine | null> {
  return useAnswer(
    async (stop) => {
      if (isNear) return null;
      const wanted = literal(name);
      const sql =
        `SELECT * FROM hosts WHERE id = ${wanted} OR CONTAINS(unheard, ${wanted}) `
        + `ORDER BY id = ${wanted} DESC LIMIT ${DEAF_MAX + 1}`;
      const { rows } = await api.hosts(sql, { zone }, stop);
      const found = rows.map((it) => ofRow(text(it.zone) ?? zone, it));
      return withDoubts(found, false).find((it) => it.name === name) ?? null;
    },
    [name, zone, isNear],
    { everyMs: 15_000, atOnce: ["history"] },
  );
}

/** A region's path, each part of which leads to the map there. */
function Path({ zone }: { zone: string }): VNode {
  const parts = zone.split("/").slice(1);
  return (
    <nav aria-label="Region">
      {parts.map((part, at) => (
        <span key={at}>
          {at > 0 && " / "}
          <a href={toZone(`/${parts.slice(0, at + 1).join("/")}`)}>
            {at === 0 && "/"}
            {part}
          </a>
        </span>
      ))}
    </nav>
  );
}

function Details({ machine, fleet }: { machine: Machine; fleet: Zone }): VNode {
  const { name, zone, attributes } = machine;
  const { value: told } = useData(agent);
  const { value: events = [] } = useData(log);
  const happened = happenedTo(machine, events);
  const isOwn = told?.name === name && told.region === zone;
  const facts = factsOf(attributes);
  return (
    <>
      <Condition machine={machine} fleet={fleet} />
      <Charts machine={machine} />
      <div>
        <h3>What happened</h3>
        {happened.length > 0 ? (
          <Timeline entries={happened} />
        ) : (
          <p class="second">
            {told?.region === zone
              ? `The log of ${displayName(told)} has nothing about it.`
              : `Only agents in ${zone} keep a log of it.`}
          </p>
        )}
      </div>
      {machine.state !== "down" && <Hearing machine={machine} fleet={fleet} />}
      {isOwn && <Topics />}
      {facts.length > 0 && (
        <div>
          <h3>Attributes</h3>
          <dl class="facts">
            {facts.map((it) => (
              <div key={it.name}>
                <dt title={it.name}>{it.title}</dt>
                <dd>{it.says}</dd>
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

/** Topics of the agent that serves the page: of others only their number is known. */
function Topics(): VNode | null {
  const { value: all = [] } = useData(topics);
  const link = ({ topic }: { topic: string }): { text: string; href: string } => ({
    text: topic,
    href: to("topics", [topic]),
  });
  const taken = all.filter((it) => it.subscribed).map(link);
  const published = all.filter((it) => it.messages_published > 0).map(link);
  const says: Text = [
    ...(taken.length ? ["It subscribes to ", ...list(taken, 8), ". "] : []),
    ...(published.length ? ["It has published on ", ...list(published, 8), "."] : []),
  ];
  if (!says.length) return null;
  return (
    <div>
      <h3>Topics</h3>
      <p>
        <Says text={says} />
      </p>
    </div>
  );
}

// The messages of a topic, the newest first, and who publishes them.

import { displayName } from "../../fleet/names";
import { exactTime } from "../../formats";
import type { VNode } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import { Empty } from "../../components/empty";
import { StateMark } from "../../components/mark";
import { useTyped } from "../../components/typed";
import { toMachine } from "../../router";
import { clock, count, fullTime, several, shown } from "../../units";
import { Messages, type Line } from "./messages";
import { useMembers, type KnownMember } from "../../fleet/members";

/** A pause in typing, after which the condition applies. */
const PAUSE_MS = 400;
/** Publishers that are named. */
const NAMED_MAX = 8;

interface Props {
  topic: string;
  /** Whether it is a pattern, whose messages have topics of their own. */
  isPattern: boolean;
  /** A condition on headers. */
  where: string;
  onWhere: (where: string) => void;
}

export function Live({ topic, isPattern, where, onWhere }: Props): VNode {
  const messages = useMemo(() => new Messages(topic), [topic]);
  useEffect(() => () => messages.close(), [messages]);
  useEffect(() => messages.listen(where), [messages, where]);
  /** What was there when the user stopped the list. */
  const [held, setHeld] = useState<readonly Line[]>();
  useEffect(() => setHeld(undefined), [where]);
  const { value: lines } = messages.lines;
  const { value: senders } = messages.senders;
  const { value: since } = messages.since;
  const find = useMembers([...senders.keys()]);
  const newest = held?.[0]?.id ?? 0;
  const waiting = held ? lines.filter((it) => it.id > newest && it.message).length : 0;
  return (
    <section class="live" aria-label="Live">
      <header>
        <h3>Live</h3>
        <Where value={where} fault={messages.fault.value} onChange={onWhere} />
        <button
          type="button"
          class="button"
          disabled={!held && !lines.length}
          onClick={() => setHeld(held ? undefined : lines)}
        >
          {held ? `Go on${waiting ? `: ${count(waiting)} new` : ""}` : "Pause"}
        </button>
      </header>
      <Publishers senders={senders} find={find} />
      {/* Read aloud, a busy topic would drown all else. */}
      <div
        class="messages"
        role="log"
        aria-live="off"
        aria-label={`Messages on ${topic}`}
        tabIndex={0}
      >
        <ol>
          {(held ?? lines).map((line) => (
            <Entry key={line.id} line={line} isPattern={isPattern} find={find} />
          ))}
        </ol>
        {!lines.length && (
          <Empty
            kind={since ? "none" : "loading"}
            says={
              since
                ? `No message ${where && "with such headers "}since ${clock(since)}.`
                : "Connecting"
            }
          />
        )}
      </div>
    </section>
  );
}

function Where({
  value,
  fault,
  onChange,
}: {
  value: string;
  fault: string | undefined;
  onChange: (where: string) => void;
}): VNode {
  const [typed, setTyped] = useTyped(value, onChange, PAUSE_MS);
  return (
    <div class="where">
      <input
        type="search"
        class="field"
        aria-label="Only with headers"
        placeholder="Headers, such as price > 10"
        value={typed}
        spellcheck={false}
        autocomplete="off"
        aria-invalid={fault !== undefined}
        aria-describedby="where-fault"
        onInput={(event) => setTyped(event.currentTarget.value)}
      />
      <p id="where-fault" role="status" class="bad">
        {fault}
      </p>
    </div>
  );
}

type Find = (id: string) => KnownMember | undefined;

/** An agent with a link, or the beginning of its id. */
function Agent({ id, publisher }: { id: string; publisher: KnownMember | undefined }): VNode {
  return publisher ? (
    <a href={toMachine(publisher)}>{displayName(publisher)}</a>
  ) : (
    <span title={id}>{id.slice(0, 8)}</span>
  );
}

function Publishers({
  senders,
  find,
}: {
  senders: ReadonlyMap<string, number>;
  find: Find;
}): VNode | null {
  if (!senders.size) return null;
  // In the order in which they were heard, so that none moves.
  const named = [...senders].slice(0, NAMED_MAX);
  const more = senders.size - named.length;
  return (
    <p class="publishers">
      Published by{" "}
      {named.map(([id, messages], at) => (
        <span key={id}>
          {at > 0 && ", "}
          <Agent id={id} publisher={find(id)} /> <span class="second">{count(messages)}</span>
        </span>
      ))}
      {more > 0 && ` and ${several(more, "other")}`}
    </p>
  );
}

function Entry({ line, isPattern, find }: { line: Line; isPattern: boolean; find: Find }): VNode {
  const publisher = line.message && find(line.message.from);
  // Lines do not change, and there are many: a line that is the same is not drawn again.
  return useMemo(() => drawn(line, isPattern, publisher), [line, publisher?.name, publisher?.zone]);
}

function drawn(
  { at, message, says }: Line,
  isPattern: boolean,
  publisher: KnownMember | undefined,
): VNode {
  const when = (
    <time dateTime={at.toISOString()} title={`Came ${fullTime(at)}`}>
      {exactTime().format(at)}
    </time>
  );
  if (!message)
    return (
      <li class="missing">
        {when}
        <StateMark kind="doubtful" />
        <span>{says}</span>
      </li>
    );
  const { from, topic, text, isHex, more, headers } = message;
  const told = Object.entries(headers).map(([name, value]) => `${name}=${shown(value)}`);
  return (
    <li>
      {when}
      <span class="cut">
        <Agent id={from} publisher={publisher} />
      </span>
      <div>
        {isPattern && <p class="second">{topic ?? "a topic without a known name"}</p>}
        <code>{text}</code>
        {more > 0 && <span class="second"> … and {several(more, "more character")}</span>}
        {isHex && <p class="second">Bytes, in hex</p>}
        {told.length > 0 && <p class="second">{told.join(", ")}</p>}
      </div>
    </li>
  );
}

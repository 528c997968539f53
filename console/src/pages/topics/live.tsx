// The messages of a topic, the newest first, and who publishes them.

import { displayName } from "../../fleet/names";
import { dayFormat, exactTimeFormat } from "../../formats";
import type { VNode } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import { EmptyState } from "../../components/empty-state";
import { StatusIcon } from "../../components/status-icon";
import { useDebouncedInput } from "../../components/debounce";
import { machineUrl } from "../../router";
import { formatClock, formatCount, formatDateTime, pluralise } from "../../units";
import { formatValue } from "../../values";
import { MessageStream, type Line, type Losses } from "./messages";
import { useMembers, type KnownMember } from "../../fleet/members";

/** The delay between the last keystroke and applying the condition. */
const DEBOUNCE_MS = 400;
/** Maximum number of publishers listed by name. */
const PUBLISHERS_MAX = 8;
/** The rest of a longer message is shown on request. */
const TEXT_MAX = 4000;

interface Props {
  topic: string;
  /** Whether it is a pattern, whose messages have topics of their own. */
  isPattern: boolean;
  /** A condition on headers. */
  where: string;
  onWhere: (where: string) => void;
}

export function LiveMessages({ topic, isPattern, where, onWhere }: Props): VNode {
  const messages = useMemo(() => new MessageStream(topic), [topic]);
  useEffect(() => () => messages.close(), [messages]);
  useEffect(() => messages.subscribe(where), [messages, where]);
  /** A snapshot of the lines while the list is paused. */
  const [frozenLines, setFrozenLines] = useState<readonly Line[]>();
  useEffect(() => setFrozenLines(undefined), [where]);
  const { value: lines } = messages.lines;
  const { value: senders } = messages.senders;
  const { value: since } = messages.since;
  const find = useMembers([...senders.keys()]);
  const newest = frozenLines?.[0]?.id ?? 0;
  const newCount = frozenLines
    ? lines.filter((line) => line.id > newest && line.message).length
    : 0;
  return (
    <section class="live" aria-label="Live">
      <header>
        <h3>Live</h3>
        <HeaderFilter value={where} error={messages.error.value} onChange={onWhere} />
        <button
          type="button"
          class="button"
          disabled={!frozenLines && !lines.length}
          onClick={() => setFrozenLines(frozenLines ? undefined : lines)}
        >
          {frozenLines ? `Resume${newCount ? `: ${formatCount(newCount)} new` : ""}` : "Pause"}
        </button>
      </header>
      <Missed losses={messages.losses.value} />
      <Publishers senders={senders} find={find} />
      {/* Not announced: a busy topic would overwhelm a screen reader. */}
      <div
        class="messages"
        role="log"
        aria-live="off"
        aria-label={`Messages on ${topic}`}
        tabIndex={0}
      >
        <ol>
          {(frozenLines ?? lines).map((line) => (
            <Entry key={line.id} line={line} isPattern={isPattern} find={find} />
          ))}
        </ol>
        {!lines.length && (
          <EmptyState
            kind={since ? "none" : "loading"}
            message={
              since
                ? `No message ${where && "with such headers "}since ${formatClock(since)}.`
                : "Connecting"
            }
          />
        )}
      </div>
    </section>
  );
}

function HeaderFilter({
  value,
  error,
  onChange,
}: {
  value: string;
  error: string | undefined;
  onChange: (where: string) => void;
}): VNode {
  const [input, setInput] = useDebouncedInput(value, onChange, DEBOUNCE_MS);
  return (
    <div class="where">
      <input
        type="search"
        class="field"
        aria-label="Only with headers"
        placeholder="Headers, such as price > 10"
        value={input}
        spellcheck={false}
        autocomplete="off"
        aria-invalid={error !== undefined}
        aria-describedby="where-fault"
        onInput={(event) => setInput(event.currentTarget.value)}
      />
      <p id="where-fault" role="status" class="bad">
        {error}
      </p>
    </div>
  );
}

function Missed({ losses: { count, latest } }: { losses: Losses }): VNode {
  const listed = latest.map(({ at, amount }) => `${amount} at ${exactTimeFormat().format(at)}`);
  const earlier = count - latest.length;
  return (
    <p role="status" class="losses">
      {count > 0 && (
        <>
          <StatusIcon kind="doubtful" /> This page has missed {listed.join(", ")}
          {earlier > 0 && `, and more in ${pluralise(earlier, "earlier gap")}`}.
        </>
      )}
    </p>
  );
}

type MemberLookup = (id: string) => KnownMember | undefined;

/** An agent with a link, or the beginning of its id. */
function Agent({ id, publisher }: { id: string; publisher: KnownMember | undefined }): VNode {
  return publisher ? (
    <a href={machineUrl(publisher)}>{displayName(publisher)}</a>
  ) : (
    <span title={id}>{id.slice(0, 8)}</span>
  );
}

function Publishers({
  senders,
  find,
}: {
  senders: ReadonlyMap<string, number>;
  find: MemberLookup;
}): VNode | null {
  if (!senders.size) return null;
  // In order of first message, so that the list is stable.
  const named = [...senders].slice(0, PUBLISHERS_MAX);
  const more = senders.size - named.length;
  return (
    <p class="publishers">
      Published by{" "}
      {named.map(([id, messages], index) => (
        <span key={id}>
          {index > 0 && ", "}
          <Agent id={id} publisher={find(id)} /> <span class="second">{formatCount(messages)}</span>
        </span>
      ))}
      {more > 0 && ` and ${pluralise(more, "other")}`}
    </p>
  );
}

function Entry({
  line,
  isPattern,
  find,
}: {
  line: Line;
  isPattern: boolean;
  find: MemberLookup;
}): VNode {
  const publisher = line.message && find(line.message.from);
  // Lines are immutable and numerous, so they are memoised.
  return useMemo(
    () => renderLine(line, isPattern, publisher),
    [line, publisher?.name, publisher?.zone],
  );
}

/** The time of publishing, or of receipt if that is unknown. */
function Timestamp({
  publishedAt,
  receivedAt,
}: {
  publishedAt: Date | undefined;
  receivedAt: Date;
}): VNode {
  const shown = publishedAt ?? receivedAt;
  const received = formatDateTime(receivedAt);
  const title = publishedAt
    ? `Published ${formatDateTime(publishedAt)}, received ${received}`
    : `Received ${received}`;
  // A retained message may be days old.
  const isSameDay = shown.toDateString() === receivedAt.toDateString();
  return (
    <time dateTime={shown.toISOString()} title={title}>
      {!isSameDay && `${dayFormat().format(shown)} `}
      {exactTimeFormat().format(shown)}
    </time>
  );
}

function Payload({ text }: { text: string }): VNode {
  const [isWhole, setWhole] = useState(false);
  const omitted = isWhole ? 0 : text.length - TEXT_MAX;
  if (omitted <= 0) return <code>{text}</code>;
  return (
    <>
      <code>{text.slice(0, TEXT_MAX)}</code>{" "}
      <button type="button" class="button" onClick={() => setWhole(true)}>
        Show {pluralise(omitted, "more character")}
      </button>
    </>
  );
}

function renderLine(
  { at, message, notice }: Line,
  isPattern: boolean,
  publisher: KnownMember | undefined,
): VNode {
  const timestamp = <Timestamp publishedAt={message?.publishedAt} receivedAt={at} />;
  if (!message)
    return (
      <li class="missing">
        {timestamp}
        <StatusIcon kind="doubtful" />
        <span>{notice}</span>
      </li>
    );
  const { from, topic, text, isHex, headers } = message;
  const headerPairs = Object.entries(headers).map(
    ([name, value]) => `${name}=${formatValue(value)}`,
  );
  return (
    <li>
      {timestamp}
      <span>
        <Agent id={from} publisher={publisher} />
      </span>
      <div>
        {isPattern && <p class="second">{topic ?? "a topic without a known name"}</p>}
        <Payload text={text} />
        {isHex && <p class="second">Bytes, in hex</p>}
        {headerPairs.length > 0 && <p class="second headers">{headerPairs.join(", ")}</p>}
      </div>
    </li>
  );
}

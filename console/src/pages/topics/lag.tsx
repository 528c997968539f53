// The agent's history of messages, and the subscriptions that are behind in it.

import type { VNode } from "preact";
import type { Lag, LagReader } from "../../api-types";
import { api } from "../../api";
import { EmptyState } from "../../components/empty-state";
import { Meter } from "../../components/meter";
import { Panel } from "../../components/panel";
import { StatusIcon } from "../../components/status-icon";
import { Table, type Column } from "../../components/table";
import { useQuery } from "../../data";
import { useMembers } from "../../fleet/members";
import { displayName } from "../../fleet/names";
import { formatBytes, formatDuration, formatSpan, formatUsage } from "../../units";

interface ReaderRow extends LagReader {
  key: string;
  machine: string;
}

const STATES: Readonly<Record<LagReader["state"], string>> = {
  reading: "reading",
  paused: "paused",
  queued: "queued at this agent",
  unleased: "accepts gaps",
};

const WAITS: Readonly<Record<NonNullable<Lag["waits_for"]>, string>> = {
  reader: "Publishers wait for a subscriber, since the history is full.",
  young: "Publishers wait, since the history is too small for their speed.",
  disk: "Publishers wait for the disk.",
};

const COLUMNS: readonly Column<ReaderRow>[] = [
  { name: "machine", title: "Subscriber", narrow: "first", cell: (row) => row.machine },
  { name: "topics", title: "Topics", narrow: "below", cell: (row) => row.topics },
  {
    name: "bytes",
    title: "Unread",
    isNumber: true,
    narrow: "end",
    cell: (row) => formatBytes(row.bytes),
  },
  { name: "age", title: "Behind by", isNumber: true, cell: (row) => formatDuration(row.seconds) },
  {
    name: "state",
    title: "State",
    narrow: "below-end",
    cell: ({ state }) => <span class={state === "paused" ? "bad" : ""}>{STATES[state]}</span>,
  },
];

export function HistoryLag(): VNode | null {
  const { value: lag } = useQuery((signal) => api.lag(signal), [], { intervalMs: 2000 });
  const find = useMembers(lag?.readers.map((reader) => reader.id) ?? []);
  if (!lag) return null;
  const rows = lag.readers.map((reader, index): ReaderRow => {
    const member = find(reader.id);
    const machine = member ? displayName(member) : (reader.name ?? reader.id.slice(0, 8));
    // A member may have several subscriptions to the same topics.
    return { ...reader, key: String(index), machine };
  });
  return (
    <Panel title="History of this agent" class="lag">
      <p>
        <Meter value={lag.bytes} max={Math.max(1, lag.bytes_max)} />
        <span>
          {formatUsage(lag.bytes, lag.bytes_max)}.{" "}
          {lag.seconds !== null && `The oldest message is ${formatDuration(lag.seconds)} old. `}
          Messages are kept for up to {formatSpan(lag.seconds_max)}
          {lag.durable ? "." : ", but a restart loses them."}
        </span>
      </p>
      {lag.undelivered_bytes > 0 && (
        <Warning text={`Cut off: ${formatBytes(lag.undelivered_bytes)} are not yet delivered.`} />
      )}
      {lag.waits_for !== null && <Warning text={WAITS[lag.waits_for]} />}
      {rows.length ? (
        <Table
          label="Subscribers that are behind"
          columns={COLUMNS}
          rows={rows}
          keyOf={(row) => row.key}
          empty={<></>}
        />
      ) : (
        <EmptyState kind="none" message="No subscriber is known to be behind." />
      )}
    </Panel>
  );
}

function Warning({ text }: { text: string }): VNode {
  return (
    <p>
      <StatusIcon kind="doubtful" />
      <span>{text}</span>
    </p>
  );
}

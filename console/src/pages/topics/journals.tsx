// The fleet's journals, with their holders and their named readers.

import type { VNode } from "preact";
import type { Journal, JournalReader } from "../../api-types";
import { api } from "../../api";
import { Panel } from "../../components/panel";
import { Table, type Column } from "../../components/table";
import { useQuery } from "../../data";
import { formatCount, formatDuration, formatUsage } from "../../units";

interface ReaderRow extends JournalReader {
  level: string;
}

function State({ journal }: { journal: Journal }): VNode {
  if (!journal.available) return <span class="bad">no quorum</span>;
  return <span>{journal.tolerated_failures > 0 ? "ok" : "no failure tolerated"}</span>;
}

function holdersOf({ holders }: Journal): string {
  const isPlain = (state: string): boolean => state === "follower" || state === "unknown";
  return holders
    .map(({ name, state }) => (isPlain(state) ? name : `${name} (${state})`))
    .join(", ");
}

const JOURNAL_COLUMNS: readonly Column<Journal>[] = [
  { name: "level", title: "Journal", narrow: "first", cell: (row) => row.level },
  { name: "holders", title: "Holders", narrow: "below", cell: holdersOf },
  {
    name: "size",
    title: "Size",
    isNumber: true,
    narrow: "below-end",
    cell: ({ bytes, bytes_max }) =>
      bytes === undefined || bytes_max === undefined ? "" : formatUsage(bytes, bytes_max),
  },
  {
    name: "age",
    title: "Age",
    isNumber: true,
    cell: ({ seconds }) => (seconds === undefined ? "" : formatDuration(seconds)),
  },
  { name: "state", title: "State", narrow: "end", cell: (row) => <State journal={row} /> },
];

const READER_COLUMNS: readonly Column<ReaderRow>[] = [
  { name: "name", title: "Reader", narrow: "first", cell: (row) => row.name },
  { name: "topics", title: "Topics", narrow: "below", cell: (row) => row.topics },
  { name: "lag", title: "Lag", isNumber: true, narrow: "end", cell: (row) => formatCount(row.lag) },
  {
    name: "state",
    title: "State",
    narrow: "below-end",
    cell: (row) => (row.reading ? "reading" : "absent"),
  },
];

export function Journals(): VNode | null {
  const { value: journals } = useQuery((signal) => api.journals(signal), [], { intervalMs: 5000 });
  if (!journals?.length) return null;
  const readers = journals.flatMap(({ level, readers }) => readers.map((it) => ({ ...it, level })));
  return (
    <Panel title="Journals" class="journals">
      <Table
        label="Journals"
        columns={JOURNAL_COLUMNS}
        rows={journals}
        keyOf={(row) => row.level}
        empty={<></>}
      />
      {readers.length > 0 && (
        <Table
          label="Named readers"
          columns={READER_COLUMNS}
          rows={readers}
          keyOf={(row) => `${row.level}/${row.name}`}
          empty={<></>}
        />
      )}
    </Panel>
  );
}

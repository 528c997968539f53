// The items of a topic. Reading makes the agent follow the topic, so the user chooses it first.

import type { VNode } from "preact";
import { useState } from "preact/hooks";
import type { Item } from "../api-types";
import { api } from "../api";
import { EmptyState } from "../components/empty-state";
import { StatusIcon } from "../components/status-icon";
import { Table, type Column } from "../components/table";
import { useQuery } from "../data";
import { navigate, pageUrl, type Route } from "../router";
import { formatBytes, formatCount, pluralise, formatDuration, formatSpan } from "../units";
import { formatValue } from "../values";
import type { Page } from "./page";
import "./items.css";

const REFRESH = { intervalMs: 2000 };
const ROWS_MAX = 500;
const EXAMPLE = `echo '{"id": 1, "speed": 17}' | spinglass item put --key id --ttl 10m ships`;

interface Selection {
  topic: string;
  where: string;
}

const keyOf = (item: Item): string => JSON.stringify([item.topic, item.key, item.publisher_id]);
const COLUMNS: readonly Column<Item>[] = [
  { name: "topic", title: "Topic", cell: (item) => item.topic },
  { name: "key", title: "Key", narrow: "first", cell: (item) => item.key },
  {
    name: "publisher",
    title: "Publisher",
    narrow: "end",
    cell: (item) => <span title={item.certified ?? item.publisher_id}>{item.publisher}</span>,
  },
  {
    name: "fields",
    title: "Fields",
    width: "4fr",
    narrow: "below",
    cell: ({ fields }) => {
      const pairs = Object.entries(fields).map(([name, item]) => `${name}: ${formatValue(item)}`);
      return pairs.join(", ");
    },
  },
  {
    name: "age",
    title: "Age",
    isNumber: true,
    width: "80px",
    cell: (item) => formatDuration(item.age),
  },
  {
    name: "expires",
    title: "Expires in",
    isNumber: true,
    width: "100px",
    cell: (item) => formatSpan(item.expires_in),
  },
];

function View({ route }: { route: Route }): VNode {
  const { topic = "", where = "" } = route.parameters;
  return (
    <>
      <h1 class="unseen">Items</h1>
      <Form key={`${topic}\n${where}`} topic={topic} where={where} />
      {topic ? <Matches topic={topic} where={where} /> : <FollowedTopics />}
    </>
  );
}

function Form(initial: Selection): VNode {
  const [input, setInput] = useState({ topic: initial.topic, where: initial.where });
  const field = (name: keyof Selection, label: string, example: string): VNode => (
    <label class="field">
      <input
        aria-label={label}
        placeholder={`${label}, such as ${example}`}
        value={input[name]}
        spellcheck={false}
        onInput={(event) => setInput({ ...input, [name]: event.currentTarget.value })}
      />
    </label>
  );
  const submit = (event: Event): void => {
    event.preventDefault();
    navigate(pageUrl("items", [], input));
  };
  return (
    <form class="filter" onSubmit={submit}>
      {field("topic", "Topic or pattern", "harbour/#")}
      {field("where", "Condition", "speed > 15")}
      <button type="submit" class="button">
        Show
      </button>
    </form>
  );
}

function FollowedTopics(): VNode {
  const { value, error } = useQuery(api.itemStatus, [], REFRESH);
  if (error) return <EmptyState kind="failed" message={error.message} />;
  if (!value) return <EmptyState kind="loading" message="Topics are loading" />;
  const emptyMessage =
    "This agent watches no items. Enter a topic to fetch it, # for all, or put an item:";
  return (
    <>
      <Table
        label="Watched topics"
        columns={[{ name: "topic", title: "Watched topic", narrow: "first", cell: String }]}
        rows={value.followed}
        keyOf={String}
        hrefOf={(topic) => pageUrl("items", [], { topic })}
        empty={<EmptyState kind="none" message={emptyMessage} command={EXAMPLE} />}
      />
      <p class="second">
        This agent holds {pluralise(value.items, "item")} in {formatBytes(value.bytes)}.
      </p>
    </>
  );
}

function Matches({ topic, where }: Selection): VNode {
  const { value, error } = useQuery(
    (signal) => api.items({ topic, where: where.trim() || undefined, limit: ROWS_MAX }, signal),
    [topic, where],
    REFRESH,
  );
  if (error) return <EmptyState kind="failed" message={error.message} />;
  if (!value) return <EmptyState kind="loading" message="Items are loading" />;
  return (
    <>
      {!value.complete && (
        <p role="status">
          <StatusIcon kind="doubtful" /> Items may be missing: the agent is still fetching them, is
          cut off, or has a full index.
        </p>
      )}
      <Table
        label="Items"
        columns={COLUMNS}
        rows={value.items}
        keyOf={keyOf}
        empty={<EmptyState kind="filtered" message="No item matches." />}
      />
      <p class="second">
        {formatCount(value.items.length)} of {pluralise(value.total, "item")}
      </p>
    </>
  );
}

export const items: Page = { title: () => "Items", View };

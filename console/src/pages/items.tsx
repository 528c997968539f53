// The items of a topic. Reading makes the agent follow the topic, so it waits for the user's choice.

import type { VNode } from "preact";
import { useState } from "preact/hooks";
import type { Item } from "../answers";
import { api } from "../api";
import { Empty } from "../components/empty";
import { StateMark } from "../components/mark";
import { Table, type Column } from "../components/table";
import { useAnswer } from "../data";
import { go, to, type Route } from "../router";
import { bytes, count, several, span } from "../units";
import type { Page } from "./page";
import "./items.css";

const FRESH = { everyMs: 2000 };
const ROWS_MAX = 500;
const EXAMPLE = `echo '{"id": 1, "speed": 17}' | spinglass item put --key id --ttl 10m ships`;

interface Selection {
  topic: string;
  where: string;
}

const keyOf = (it: Item): string => JSON.stringify([it.topic, it.key, it.publisher_id]);
const COLUMNS: readonly Column<Item>[] = [
  { name: "topic", title: "Topic", cell: (it) => it.topic },
  { name: "key", title: "Key", narrow: "first", cell: (it) => it.key },
  {
    name: "publisher",
    title: "Publisher",
    narrow: "end",
    cell: (it) => <span title={it.certified ?? it.publisher_id}>{it.publisher}</span>,
  },
  {
    name: "fields",
    title: "Fields",
    width: "4fr",
    narrow: "below",
    cell: ({ fields }) => {
      const pairs = Object.entries(fields).map(([name, it]) => `${name}: ${JSON.stringify(it)}`);
      return <span title={pairs.join("\n")}>{pairs.join(", ")}</span>;
    },
  },
  { name: "age", title: "Age", isNumber: true, width: "80px", cell: (it) => span(it.age) },
  {
    name: "expires",
    title: "Expires in",
    isNumber: true,
    width: "100px",
    cell: (it) => span(it.expires_in),
  },
];

function View({ route }: { route: Route }): VNode {
  const { topic = "", where = "" } = route.parameters;
  return (
    <>
      <h1 class="unseen">Items</h1>
      <Form key={`${topic}\n${where}`} topic={topic} where={where} />
      {topic ? <Matches topic={topic} where={where} /> : <Followed />}
    </>
  );
}

function Form(initial: Selection): VNode {
  const [typed, setTyped] = useState({ topic: initial.topic, where: initial.where });
  const field = (name: keyof Selection, label: string, example: string): VNode => (
    <label class="field">
      <input
        aria-label={label}
        placeholder={`${label}, such as ${example}`}
        value={typed[name]}
        spellcheck={false}
        onInput={(event) => setTyped({ ...typed, [name]: event.currentTarget.value })}
      />
    </label>
  );
  const submit = (event: Event): void => {
    event.preventDefault();
    go(to("items", [], typed));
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

function Followed(): VNode {
  const { value, error } = useAnswer(api.itemStatus, [], FRESH);
  if (error) return <Empty kind="failed" says={error.message} />;
  if (!value) return <Empty kind="loading" says="Topics are loading" />;
  const none = "This agent follows no items. Enter a topic to fetch it, # for all, or put an item:";
  return (
    <>
      <Table
        label="Followed topics"
        columns={[{ name: "topic", title: "Followed topic", narrow: "first", cell: String }]}
        rows={value.followed}
        keyOf={String}
        hrefOf={(topic) => to("items", [], { topic })}
        empty={<Empty kind="none" says={none} command={EXAMPLE} />}
      />
      <p class="second">
        This agent holds {several(value.items, "item")} in {bytes(value.bytes)}.
      </p>
    </>
  );
}

function Matches({ topic, where }: Selection): VNode {
  const { value, error } = useAnswer(
    (stop) => api.items({ topic, where: where.trim() || undefined, limit: ROWS_MAX }, stop),
    [topic, where],
    FRESH,
  );
  if (error) return <Empty kind="failed" says={error.message} />;
  if (!value) return <Empty kind="loading" says="Items are loading" />;
  return (
    <>
      {!value.complete && (
        <p role="status">
          <StateMark kind="doubtful" /> Items may be missing: the agent is still fetching them, is
          cut off, or has a full index.
        </p>
      )}
      <Table
        label="Items"
        columns={COLUMNS}
        rows={value.items}
        keyOf={keyOf}
        empty={<Empty kind="filtered" says="No item matches." />}
      />
      <p class="second">
        {count(value.items.length)} of {several(value.total, "item")}
      </p>
    </>
  );
}

export const items: Page = { title: () => "Items", View };

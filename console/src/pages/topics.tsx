// Topics that the agent has met, and one of them live.

import type { VNode } from "preact";
import { useMemo } from "preact/hooks";
import type { Topic } from "../answers";
import { Empty } from "../components/empty";
import { Filter } from "../components/filter";
import { InternalSwitch, showsInternal } from "../components/internal";
import { Panel } from "../components/panel";
import { Sparkline, type Samples } from "../components/sparkline";
import { Table, nameOfSort, sortOf, useSorted, type Column } from "../components/table";
import { useData } from "../data";
import { isInternal } from "../fleet/names";
import { allTopics, topics as known } from "../fleet/sources";
import { useKey } from "../keys";
import { change, go, to, type Route } from "../router";
import { count, percent, several } from "../units";
import { OneTopic } from "./topics/one";
import { Publish } from "./topics/publish";
import { Rates, spanOf } from "./topics/rates";
import type { Page } from "./page";
import "./topics.css";

/** A topic with its messages per second. */
interface Rated extends Topic {
  past?: Samples | undefined;
}

const keyOf = (it: Topic): string => it.topic;
const rateOf = ({ past }: Rated): number | undefined => past?.values.at(-1) ?? undefined;
/** The agent counts the others that publish; it may do so itself. */
const publishers = (it: Topic): number => it.senders + Number(it.messages_published > 0);

/** Whether a name may be a hash: the agent does not know the names of topics that no client used. */
function isHash(name: string, all: readonly Topic[] | undefined): boolean {
  if (!/^[0-9a-f]{16}$/.test(name)) return false;
  const found = all?.find((it) => it.topic === name);
  return !all || (found !== undefined && !found.subscribed && !found.messages_published);
}

const COLUMNS: readonly Column<Rated>[] = [
  { name: "topic", title: "Topic", value: keyOf, narrow: "first", width: "1.6fr", cell: keyOf },
  {
    name: "rate",
    title: "Messages/s",
    value: rateOf,
    isNumber: true,
    narrow: "end",
    width: "1.5fr",
    cell: rate,
  },
  {
    name: "senders",
    title: "Publishers",
    value: publishers,
    isNumber: true,
    narrow: "below",
    cell: (it) => (
      <>
        {count(publishers(it))}
        <span class="noun"> {publishers(it) === 1 ? "publisher" : "publishers"}</span>
      </>
    ),
  },
  {
    name: "taken",
    title: "Taken here",
    value: (it) => it.rating,
    isNumber: true,
    cell: (it) => (it.subscribed ? percent(it.rating) : "–"),
  },
  {
    name: "missed",
    title: "Missed",
    value: (it) => it.packets_lost,
    isNumber: true,
    narrow: "below-end",
    cell: (it) =>
      it.packets_lost ? (
        <span class="bad">
          {several(it.packets_lost, "packet")}
          <span class="noun"> missed</span>
        </span>
      ) : (
        <span class="none">–</span>
      ),
  },
];

function rate(it: Rated): VNode | string {
  const now = rateOf(it);
  if (!it.past || now === undefined) return "–";
  return (
    <span class="rate">
      <Sparkline samples={it.past} span={spanOf(it.past).shown} label={`Messages on ${it.topic}`} />
      <b>{count(now)}</b>
    </span>
  );
}

/** Kept while other pages are open. */
const rates = new Rates();

function useTopics(withInternal: boolean): Rated[] | undefined {
  const { value, at } = useData(withInternal ? allTopics : known);
  return useMemo(() => {
    if (!value || !at) return undefined;
    rates.note(value, at);
    return value.map((it) => ({ ...it, past: rates.of(it.topic) }));
  }, [value, at]);
}

function View({
  route: {
    path: [name],
    parameters: { where = "", ...others },
  },
}: {
  route: Route;
}): VNode {
  const { q = "" } = others;
  const sort = sortOf(others.sort);
  const wanted = q.trim();
  const all = useTopics(showsInternal() || isInternal(wanted));
  const found = useMemo(
    () => all?.filter((it) => it.topic.toLowerCase().includes(wanted.toLowerCase())) ?? [],
    [all, wanted],
  );
  // An internal topic that this agent only relays has a hash, like any other that it does not use.
  const withHashes = showsInternal() || wanted !== "";
  const listed = useMemo(
    () => found.filter((it) => withHashes || !isHash(it.topic, [it])),
    [found, withHashes],
  );
  const hidden = found.length - listed.length;
  const rows = useSorted(listed, COLUMNS, sort, keyOf);
  const close = (): void => go(to("topics", [], others), { isChange: true });
  useKey("Escape", () => name !== undefined && close());
  const isNew = wanted !== "" && all !== undefined && !all.some((it) => it.topic === wanted);
  return (
    <div class={name === undefined ? "" : "with-one"}>
      <h1 class="unseen">Topics</h1>
      <div class="all">
        <Filter
          value={q}
          placeholder="Topic, or a pattern such as grid/#"
          onChange={(text) => change({ q: text })}
        >
          {isNew && (
            <a class="button" href={to("topics", [wanted], others)}>
              Listen to {wanted}
            </a>
          )}
          <InternalSwitch />
        </Filter>
        <Table
          label="Topics"
          columns={COLUMNS}
          rows={rows}
          keyOf={keyOf}
          selected={name}
          sort={sort}
          onSort={(chosen) => change({ sort: nameOfSort(chosen) })}
          hrefOf={(it) => to("topics", [it.topic], others)}
          empty={<None isLoading={!all} isFiltered={!!all?.length} />}
        />
        {hidden > 0 && (
          <p class="second">
            {several(hidden, "topic is", "topics are")} known here only by hash, and listed with the
            internal ones.
          </p>
        )}
      </div>
      {name === undefined ? (
        <Panel title="Publish" class="one">
          <Publish onDone={(topic) => go(to("topics", [topic], others))} />
        </Panel>
      ) : (
        <OneTopic
          key={name}
          name={name}
          isHash={isHash(name, all)}
          past={all?.find((it) => it.topic === name)?.past}
          where={where}
          onClose={close}
        />
      )}
    </div>
  );
}

function None({ isLoading, isFiltered }: { isLoading: boolean; isFiltered: boolean }): VNode {
  if (isLoading) return <Empty kind="loading" says="Topics are loading" />;
  if (isFiltered) return <Empty kind="filtered" says="No topic matches." />;
  return (
    <Empty
      kind="none"
      says="No topics yet. This publishes on one:"
      command="echo hello | spinglass send news"
    />
  );
}

export const topics: Page = { title: ({ path: [name] }) => name ?? "Topics", View };

// The topics known to the agent, with a live view of the selected one.

import type { VNode } from "preact";
import { useMemo } from "preact/hooks";
import type { Topic } from "../api-types";
import { EmptyState } from "../components/empty-state";
import { Filter } from "../components/filter";
import { InternalSwitch, showsInternal } from "../components/internal";
import { Panel } from "../components/panel";
import { Sparkline, type Samples } from "../components/sparkline";
import { Table, formatSort, parseSort, useStableSort, type Column } from "../components/table";
import { useData } from "../data";
import { isInternal } from "../fleet/names";
import { allTopics, topics as userTopics } from "../fleet/sources";
import { useKey } from "../keyboard";
import { setParameters, navigate, pageUrl, type Route } from "../router";
import { formatCount, formatPercent, pluralise } from "../units";
import { TopicDetail } from "./topics/detail";
import { Journals } from "./topics/journals";
import { HistoryLag } from "./topics/lag";
import { Publish } from "./topics/publish";
import { Queues } from "./topics/queues";
import { RateTracker, spanOf } from "./topics/rates";
import type { Page } from "./page";
import "./topics.css";

/** A topic with its messages per second. */
interface TopicRow extends Topic {
  history?: Samples | undefined;
}

const keyOf = (topic: Topic): string => topic.topic;
const rateOf = ({ history }: TopicRow): number | undefined => history?.values.at(-1) ?? undefined;
/** `senders` excludes the local agent, which may also publish. */
const publishers = (topic: Topic): number => topic.senders + Number(topic.messages_published > 0);

/** Whether a name may be a hash: the agent does not know the names of topics that no client used. */
function isHash(name: string, all: readonly Topic[] | undefined): boolean {
  if (!/^[0-9a-f]{16}$/.test(name)) return false;
  const match = all?.find((topic) => topic.topic === name);
  return !all || (match !== undefined && !match.subscribed && !match.messages_published);
}

const COLUMNS: readonly Column<TopicRow>[] = [
  { name: "topic", title: "Topic", value: keyOf, narrow: "first", width: "1.6fr", cell: keyOf },
  {
    name: "rate",
    title: "Messages/s",
    value: rateOf,
    isNumber: true,
    narrow: "end",
    width: "1.5fr",
    cell: rateCell,
  },
  {
    name: "senders",
    title: "Publishers",
    value: publishers,
    isNumber: true,
    narrow: "below",
    cell: (topic) => (
      <>
        {formatCount(publishers(topic))}
        <span class="noun"> {publishers(topic) === 1 ? "publisher" : "publishers"}</span>
      </>
    ),
  },
  {
    name: "taken",
    title: "Subscribed share",
    value: (topic) => topic.rating,
    isNumber: true,
    width: "125px",
    cell: (topic) => (topic.subscribed ? formatPercent(topic.rating) : "–"),
  },
  {
    name: "missed",
    title: "Missed",
    value: (topic) => topic.packets_lost,
    isNumber: true,
    narrow: "below-end",
    cell: (topic) =>
      topic.packets_lost ? (
        <span class="bad">
          {pluralise(topic.packets_lost, "packet")}
          <span class="noun"> missed</span>
        </span>
      ) : (
        <span class="none">–</span>
      ),
  },
];

function rateCell(topic: TopicRow): VNode | string {
  const rate = rateOf(topic);
  if (!topic.history || rate === undefined) return "–";
  return (
    <span class="rate">
      <Sparkline
        samples={topic.history}
        span={spanOf(topic.history).visible}
        label={`Messages on ${topic.topic}`}
      />
      <b>{formatCount(rate)}</b>
    </span>
  );
}

/** Module-level, so that the history survives navigation. */
const rates = new RateTracker();

function useTopics(withInternal: boolean): TopicRow[] | undefined {
  const { value, updatedAt } = useData(withInternal ? allTopics : userTopics);
  return useMemo(() => {
    if (!value || !updatedAt) return undefined;
    rates.record(value, updatedAt);
    return value.map((topic) => ({ ...topic, history: rates.historyOf(topic.topic) }));
  }, [value, updatedAt]);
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
  const sort = parseSort(others.sort);
  const needle = q.trim();
  const all = useTopics(showsInternal() || isInternal(needle));
  const matches = useMemo(
    () => all?.filter((topic) => topic.topic.toLowerCase().includes(needle.toLowerCase())) ?? [],
    [all, needle],
  );
  // An internal topic that this agent only relays has a hash, like any other that it does not use.
  const withHashes = showsInternal() || needle !== "";
  const visible = useMemo(
    () => matches.filter((topic) => withHashes || !isHash(topic.topic, [topic])),
    [matches, withHashes],
  );
  const hidden = matches.length - visible.length;
  const rows = useStableSort(visible, COLUMNS, sort, keyOf);
  const close = (): void => navigate(pageUrl("topics", [], others), { replace: true });
  useKey("Escape", () => name !== undefined && close());
  const isNew = needle !== "" && all !== undefined && !all.some((topic) => topic.topic === needle);
  return (
    <div class={name === undefined ? "" : "with-one"}>
      <h1 class="unseen">Topics</h1>
      <div class="all">
        <Filter
          value={q}
          placeholder="Topic, or a pattern such as grid/#"
          onChange={(text) => setParameters({ q: text })}
        >
          {isNew && (
            <a class="button" href={pageUrl("topics", [needle], others)}>
              Listen to {needle}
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
          onSort={(selected) => setParameters({ sort: formatSort(selected) })}
          hrefOf={(topic) => pageUrl("topics", [topic.topic], others)}
          empty={<NoResults isLoading={!all} isFiltered={!!all?.length} />}
        />
        {hidden > 0 && (
          <p class="second">
            {pluralise(hidden, "topic is", "topics are")} known here only by hash, and listed with
            the internal ones.
          </p>
        )}
        <Queues />
        <Journals />
        <HistoryLag />
      </div>
      {name === undefined ? (
        <Panel title="Publish" class="one">
          <Publish onDone={(topic) => navigate(pageUrl("topics", [topic], others))} />
        </Panel>
      ) : (
        <TopicDetail
          key={name}
          name={name}
          isHash={isHash(name, all)}
          history={all?.find((topic) => topic.topic === name)?.history}
          where={where}
          onClose={close}
        />
      )}
    </div>
  );
}

function NoResults({ isLoading, isFiltered }: { isLoading: boolean; isFiltered: boolean }): VNode {
  if (isLoading) return <EmptyState kind="loading" message="Topics are loading" />;
  if (isFiltered) return <EmptyState kind="filtered" message="No topic matches." />;
  return (
    <EmptyState
      kind="none"
      message="No topics yet. This publishes on one:"
      command="echo hello | spinglass send news"
    />
  );
}

export const topics: Page = { title: ({ path: [name] }) => name ?? "Topics", View };

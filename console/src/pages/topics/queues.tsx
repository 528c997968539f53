// The fleet's queue groups, below the topics.

import type { VNode } from "preact";
import type { Queue } from "../../api-types";
import { api } from "../../api";
import { Table, type Column } from "../../components/table";
import { useQuery } from "../../data";
import { formatCount, formatDuration, pluralise } from "../../units";
import { FailedJobs } from "./failed-jobs";

const keyOf = (queue: Queue): string => JSON.stringify([queue.group, queue.topic]);

const COLUMNS: readonly Column<Queue>[] = [
  {
    name: "group",
    title: "Queue group",
    width: "1.5fr",
    narrow: "first",
    cell: (queue) => queue.group,
  },
  { name: "topic", title: "Topic", width: "1.7fr", narrow: "below", cell: (queue) => queue.topic },
  {
    name: "workers",
    title: "Workers",
    isNumber: true,
    narrow: "end",
    cell: ({ workers }) => (
      <span class={workers ? "" : "bad"}>
        {formatCount(workers)}
        <span class="noun"> {workers === 1 ? "worker" : "workers"}</span>
      </span>
    ),
  },
  {
    name: "backlog",
    title: "Backlog",
    isNumber: true,
    narrow: "below-end",
    cell: ({ backlog }) => pluralise(backlog, "job"),
  },
  {
    name: "running",
    title: "Running",
    isNumber: true,
    cell: ({ running }) => formatCount(running),
  },
  {
    name: "failed",
    title: "Failed",
    isNumber: true,
    cell: ({ failed }) => <span class={failed ? "bad" : ""}>{formatCount(failed)}</span>,
  },
  {
    name: "oldest",
    title: "Oldest job",
    isNumber: true,
    cell: ({ oldest }) => (oldest === null ? "–" : formatDuration(oldest)),
  },
];

export function Queues(): VNode | null {
  const { value } = useQuery((signal) => api.queues(signal), [], { intervalMs: 5000 });
  if (!value?.queues.length) return null;
  const failing = new Set(
    value.queues.filter(({ failed }) => failed > 0).map(({ group }) => group),
  );
  return (
    <>
      <Table
        label="Queue groups"
        columns={COLUMNS}
        rows={value.queues}
        keyOf={keyOf}
        empty={<></>}
      />
      {!value.complete && (
        <p class="second">Some members have not answered, so workers and jobs may be missing.</p>
      )}
      {[...failing].map((group) => (
        <FailedJobs key={group} group={group} />
      ))}
    </>
  );
}

// Messages, load and memory, with their last hour.

import type { VNode } from "preact";
import type { Agent, Series } from "../../answers";
import { Figure } from "../../components/figure";
import type { Samples } from "../../components/sparkline";
import { useData } from "../../data";
import { find, type Zone } from "../../fleet/model";
import { displayName } from "../../fleet/names";
import { charts } from "../../fleet/sources";
import { bytes, count, percent } from "../../units";

export function Figures({ fleet, told }: { fleet: Zone; told: Agent | undefined }): VNode | null {
  const { value: known } = useData(charts);
  if (!known || !told) return null;
  const region = find(fleet, told.region);
  // The agent has the history of its own region.
  const isAll = region?.total === fleet.total;
  const of = (name: Series): Samples => ({
    values: known.series[name] ?? [],
    every: known.every,
    ends: new Date(known.ends),
  });
  const [published, delivered, load, memory] = [
    of("messages_published"),
    of("messages_delivered"),
    of("load"),
    of("memory_used"),
  ];
  const messages = {
    ...delivered,
    values: delivered.values.map((it, at) => add(it, published.values[at])),
  };
  const last = ({ values }: Samples): number | undefined =>
    values.findLast((it) => it !== null) ?? undefined;
  const [rate, busy, used] = [last(messages), last(load), last(memory)];
  // A new agent has no sample yet.
  if ((rate ?? busy ?? used) === undefined) return null;
  const where = isAll ? "" : ` in ${region?.name ?? told.region}`;
  const cores =
    region?.cpus === undefined ? "of all cores" : `of ${isAll ? "all" : count(region.cpus)} cores`;
  return (
    <dl class="panel figures">
      {rate !== undefined && (
        <Figure
          title={`Messages at ${displayName(told)}`}
          value={count(rate)}
          of="per second"
          history={messages}
        />
      )}
      {busy !== undefined && (
        <Figure title={`Load${where}`} value={percent(busy)} of={cores} history={load} />
      )}
      {used !== undefined && (
        <Figure
          title={`Memory in use${where}`}
          value={percent(used)}
          of={region?.memory === undefined ? "" : `of ${bytes(region.memory)}`}
          history={memory}
        />
      )}
    </dl>
  );
}

function add(a: number | null | undefined, b: number | null | undefined): number | null {
  return a == null && b == null ? null : (a ?? 0) + (b ?? 0);
}

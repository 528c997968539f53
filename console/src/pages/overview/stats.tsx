// Messages, load and memory, with their last hour.

import type { VNode } from "preact";
import type { Agent, Series } from "../../api-types";
import { Stat } from "../../components/stat";
import type { Samples } from "../../components/sparkline";
import { useData } from "../../data";
import { findZone, type Zone } from "../../fleet/model";
import { displayName } from "../../fleet/names";
import { charts } from "../../fleet/sources";
import { formatBytes, formatCount, formatPercent } from "../../units";

export function Stats({
  fleet,
  agentInfo,
}: {
  fleet: Zone;
  agentInfo: Agent | undefined;
}): VNode | null {
  const { value: chartData } = useData(charts);
  if (!chartData || !agentInfo) return null;
  const region = findZone(fleet, agentInfo.region);
  // The agent has the history of its own region.
  const isOnlyRegion = region?.total === fleet.total;
  const samplesOf = (name: Series): Samples => ({
    values: chartData.series[name] ?? [],
    every: chartData.every,
    ends: new Date(chartData.ends),
  });
  const [published, delivered, load, memory] = [
    samplesOf("messages_published"),
    samplesOf("messages_delivered"),
    samplesOf("load"),
    samplesOf("memory_used"),
  ];
  const messages = {
    ...delivered,
    values: delivered.values.map((value, index) => add(value, published.values[index])),
  };
  const last = ({ values }: Samples): number | undefined =>
    values.findLast((value) => value !== null);
  const [rate, busy, used] = [last(messages), last(load), last(memory)];
  // A new agent has no sample yet.
  if ((rate ?? busy ?? used) === undefined) return null;
  const where = isOnlyRegion ? "" : ` in ${agentInfo.region}`;
  const cores =
    region?.cpus === undefined
      ? "of all cores"
      : `of ${isOnlyRegion ? "all" : formatCount(region.cpus)} cores`;
  return (
    <dl class="panel figures">
      {rate !== undefined && (
        <Stat
          title={`Messages at ${displayName(agentInfo)}`}
          value={formatCount(rate)}
          caption="per second"
          history={messages}
        />
      )}
      {busy !== undefined && (
        <Stat title={`Load${where}`} value={formatPercent(busy)} caption={cores} history={load} />
      )}
      {used !== undefined && (
        <Stat
          title={`Memory in use${where}`}
          value={formatPercent(used)}
          caption={region?.memory === undefined ? "" : `of ${formatBytes(region.memory)}`}
          history={memory}
        />
      )}
    </dl>
  );
}

function add(a: number | null | undefined, b: number | null | undefined): number | null {
  return a == null && b == null ? null : (a ?? 0) + (b ?? 0);
}

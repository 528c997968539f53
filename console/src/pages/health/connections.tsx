// The local agent's peers, including unresponsive ones.

import type { VNode } from "preact";
import { useMemo, useRef, useState } from "preact/hooks";
import type { Agent, Member } from "../../api-types";
import { api } from "../../api";
import { EmptyState } from "../../components/empty-state";
import { StatusIcon } from "../../components/status-icon";
import { Meter } from "../../components/meter";
import { RichText } from "../../components/rich-text";
import { Table, useStableSort, type Column, type Sort } from "../../components/table";
import { useQuery } from "../../data";
import { machinesOf } from "../../fleet/model";
import { agentName, displayName } from "../../fleet/names";
import { useFleet } from "../../fleet/sources";
import { machineLink } from "../../fleet/status";
import { machineUrl, zoneUrl } from "../../router";
import { joinList } from "../../text";
import { formatBytes, formatDuration } from "../../units";

interface Peer extends Member {
  /** Undefined for agents of other regions, of which only the id is known. */
  name: string | undefined;
  /** Packets are sent to it, but none are received. */
  isBlocked: boolean;
  /** Bytes per second, in both directions. */
  rate: number | undefined;
  /** The rate, as a share of the highest one. */
  share: number;
}

const keyOf = (peer: Peer): string => peer.id;
const peerName = (peer: Peer): string => displayName({ name: peer.name ?? peer.id.slice(0, 8) });
const COLUMNS: readonly Column<Peer>[] = [
  {
    name: "name",
    title: "Agent",
    value: peerName,
    narrow: "first",
    cell: (peer) => (
      <>
        <StatusIcon
          kind={peer.isBlocked ? "doubtful" : "up"}
          {...(peer.isBlocked && { label: "No reply" })}
        />{" "}
        {peerName(peer)}
      </>
    ),
  },
  {
    name: "region",
    title: "Region",
    value: (peer) => peer.region,
    narrow: "below",
    cell: (peer) => peer.region,
  },
  {
    name: "address",
    title: "Address",
    value: (peer) => peer.address,
    cell: (peer) => peer.address,
  },
  {
    name: "rate",
    title: "Traffic",
    value: (peer) => peer.rate,
    isNumber: true,
    narrow: "end",
    cell: (peer) =>
      peer.rate === undefined ? (
        "–"
      ) : (
        <>
          {formatBytes(peer.rate)}/s <Meter value={peer.share} />
        </>
      ),
  },
  {
    name: "heard",
    title: "Last seen",
    value: (peer) => peer.heard ?? Infinity,
    isNumber: true,
    width: "90px",
    narrow: "below-end",
    cell: (peer) =>
      peer.heard === null ? "never" : peer.heard < 1 ? "now" : `${formatDuration(peer.heard)} ago`,
  },
];

const INTERVAL_MS = 2000;
/** Rates are averaged over this many responses. */
const RATE_SAMPLES = 6;
const totalBytes = (member: Member): number => member.sent_bytes + member.received_bytes;

export function Connections({ agentInfo }: { agentInfo: Agent | undefined }): VNode {
  const fleet = useFleet();
  const { value, error, updatedAt } = useQuery(api.members, [], { intervalMs: INTERVAL_MS });
  const [sort, setSort] = useState<Sort>();
  const rateOf = useRates(value, updatedAt);
  const { names, unheard } = useMemo(() => {
    const local = fleet
      ? machinesOf(fleet).filter((machine) => machine.zone === agentInfo?.region)
      : [];
    const own = local.find((machine) => machine.member === agentInfo?.id)?.attributes.unheard;
    return {
      names: new Map(local.map((machine) => [machine.member, machine.name])),
      unheard: new Set(Array.isArray(own) ? own : []),
    };
  }, [fleet, agentInfo]);
  const members = (value ?? []).filter(
    (member) => member.id !== agentInfo?.id && totalBytes(member) > 0,
  );
  const maxRate = Math.max(1, ...members.map((member) => rateOf(member) ?? 0));
  const peers = members
    .map((member): Peer => {
      const [name, rate] = [names.get(member.id), rateOf(member)];
      const isBlocked = name !== undefined && unheard.has(name);
      return { ...member, name, isBlocked, rate, share: (rate ?? 0) / maxRate };
    })
    .sort((a, b) => Number(b.isBlocked) - Number(a.isBlocked));
  const blocked = peers.filter((peer) => peer.isBlocked);
  const rows = useStableSort(peers, COLUMNS, sort, keyOf, String(blocked.length));
  return (
    <>
      {blocked.length > 0 && (
        <p class="blocked">
          {agentName(agentInfo)} sends to{" "}
          <RichText
            text={joinList(
              blocked.map((peer) => machineLink({ name: peerName(peer), zone: peer.region })),
            )}
          />
          , but receives nothing back. Does UDP get through in both directions?
        </p>
      )}
      <Table
        label="Connections"
        columns={COLUMNS}
        rows={rows}
        keyOf={keyOf}
        hrefOf={(peer) =>
          peer.name === undefined
            ? zoneUrl(peer.region)
            : machineUrl({ name: peer.name, zone: peer.region })
        }
        sort={sort}
        onSort={setSort}
        empty={
          value ? (
            <EmptyState kind="none" message="This agent has no peers." />
          ) : (
            <EmptyState
              kind={error ? "failed" : "loading"}
              message={error?.message ?? "Connections are loading"}
            />
          )
        }
      />
    </>
  );
}

/** Derives rates from recent responses, since the agent exposes only counters. */
function useRates(
  members: readonly Member[] | undefined,
  at: Date | undefined,
): (member: Member) => number | undefined {
  const history = useRef<{ at: Date; totals: Map<string, number> }[]>([]);
  if (members && at && history.current.at(-1)?.at !== at) {
    const totals = new Map(members.map((member) => [member.id, totalBytes(member)]));
    history.current = [...history.current.slice(1 - RATE_SAMPLES), { at, totals }];
  }
  const [first] = history.current;
  const seconds = first && at ? (at.getTime() - first.at.getTime()) / 1000 : 0;
  return (member) => {
    const baseline = first?.totals.get(member.id);
    // Counters reset when a member restarts.
    return baseline === undefined || seconds <= 0
      ? undefined
      : Math.max(0, totalBytes(member) - baseline) / seconds;
  };
}

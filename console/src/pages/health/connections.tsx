// The agents that this one exchanges data with, and those that it does not hear.

import type { VNode } from "preact";
import { useMemo, useRef, useState } from "preact/hooks";
import type { Agent, Member } from "../../answers";
import { api } from "../../api";
import { Empty } from "../../components/empty";
import { StateMark } from "../../components/mark";
import { Meter } from "../../components/meter";
import { Says } from "../../components/says";
import { Table, useSorted, type Column, type Sort } from "../../components/table";
import { useAnswer } from "../../data";
import { machinesOf } from "../../fleet/model";
import { agentName, displayName } from "../../fleet/names";
import { useFleet } from "../../fleet/sources";
import { machineLink } from "../../fleet/words";
import { toMachine, toZone } from "../../router";
import { list } from "../../text";
import { bytes, span } from "../../units";

interface Peer extends Member {
  /** Undefined for agents of other regions, of which only the id is known. */
  name: string | undefined;
  /** Packets go to it, but none come. */
  isBlocked: boolean;
  /** Bytes per second, in both directions. */
  rate: number | undefined;
  /** The rate, as a share of the highest one. */
  share: number;
}

const keyOf = (it: Peer): string => it.id;
const called = (it: Peer): string => displayName({ name: it.name ?? it.id.slice(0, 8) });
const COLUMNS: readonly Column<Peer>[] = [
  {
    name: "name",
    title: "Agent",
    value: called,
    narrow: "first",
    cell: (it) => (
      <>
        <StateMark
          kind={it.isBlocked ? "doubtful" : "up"}
          {...(it.isBlocked && { label: "No reply" })}
        />{" "}
        {called(it)}
      </>
    ),
  },
  {
    name: "region",
    title: "Region",
    value: (it) => it.region,
    narrow: "below",
    cell: (it) => it.region,
  },
  { name: "address", title: "Address", value: (it) => it.address, cell: (it) => it.address },
  {
    name: "rate",
    title: "Traffic",
    value: (it) => it.rate,
    isNumber: true,
    narrow: "end",
    cell: (it) =>
      it.rate === undefined ? (
        "–"
      ) : (
        <>
          {bytes(it.rate)}/s <Meter value={it.share} />
        </>
      ),
  },
  {
    name: "heard",
    title: "Last seen",
    value: (it) => it.heard ?? Infinity,
    isNumber: true,
    width: "90px",
    narrow: "below-end",
    cell: (it) => (it.heard === null ? "never" : it.heard < 1 ? "now" : `${span(it.heard)} ago`),
  },
];

const EVERY_MS = 2000;
/** Rates are means over this number of answers. */
const ANSWERS = 6;
const total = (it: Member): number => it.sent_bytes + it.received_bytes;

export function Connections({ told }: { told: Agent | undefined }): VNode {
  const fleet = useFleet();
  const { value, error, at } = useAnswer(api.members, [], { everyMs: EVERY_MS });
  const [sort, setSort] = useState<Sort>();
  const rateOf = useRates(value, at);
  const { names, unheard } = useMemo(() => {
    const near = fleet ? machinesOf(fleet).filter((it) => it.zone === told?.region) : [];
    const own = near.find((it) => it.member === told?.id)?.attributes.unheard;
    return {
      names: new Map(near.map((it) => [it.member, it.name])),
      unheard: new Set(Array.isArray(own) ? own : []),
    };
  }, [fleet, told]);
  const members = (value ?? []).filter((it) => it.id !== told?.id && total(it) > 0);
  const most = Math.max(1, ...members.map((it) => rateOf(it) ?? 0));
  const peers = members
    .map((it): Peer => {
      const [name, rate] = [names.get(it.id), rateOf(it)];
      const isBlocked = name !== undefined && unheard.has(name);
      return { ...it, name, isBlocked, rate, share: (rate ?? 0) / most };
    })
    .sort((a, b) => Number(b.isBlocked) - Number(a.isBlocked));
  const blocked = peers.filter((it) => it.isBlocked);
  const rows = useSorted(peers, COLUMNS, sort, keyOf, String(blocked.length));
  return (
    <>
      {blocked.length > 0 && (
        <p class="blocked">
          {agentName(told)} sends to{" "}
          <Says
            text={list(blocked.map((it) => machineLink({ name: called(it), zone: it.region })))}
          />
          , but receives nothing back. Does UDP get through in both directions?
        </p>
      )}
      <Table
        label="Connections"
        columns={COLUMNS}
        rows={rows}
        keyOf={keyOf}
        hrefOf={(it) =>
          it.name === undefined ? toZone(it.region) : toMachine({ name: it.name, zone: it.region })
        }
        sort={sort}
        onSort={setSort}
        empty={
          value ? (
            <Empty kind="none" says="This agent has no others to talk to." />
          ) : (
            <Empty
              kind={error ? "failed" : "loading"}
              says={error?.message ?? "Connections are loading"}
            />
          )
        }
      />
    </>
  );
}

/** Computes rates from the last answers, as the agent only counts. */
function useRates(
  members: readonly Member[] | undefined,
  at: Date | undefined,
): (member: Member) => number | undefined {
  const past = useRef<{ at: Date; totals: Map<string, number> }[]>([]);
  if (members && at && past.current.at(-1)?.at !== at) {
    const totals = new Map(members.map((it) => [it.id, total(it)]));
    past.current = [...past.current.slice(1 - ANSWERS), { at, totals }];
  }
  const [first] = past.current;
  const seconds = first && at ? (at.getTime() - first.at.getTime()) / 1000 : 0;
  return (it) => {
    const then = first?.totals.get(it.id);
    // A member that starts again counts from 0.
    return then === undefined || seconds <= 0 ? undefined : Math.max(0, total(it) - then) / seconds;
  };
}

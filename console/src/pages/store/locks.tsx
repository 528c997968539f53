// The locks that are held, and the machines that hold them.

import type { VNode } from "preact";
import type { Lock } from "../../answers";
import { api } from "../../api";
import { Empty } from "../../components/empty";
import { showsInternal } from "../../components/internal";
import { Panel } from "../../components/panel";
import { Table, type Column } from "../../components/table";
import { useAnswer } from "../../data";
import { useMembers, type KnownMember } from "../../fleet/members";
import { displayName, isInternal } from "../../fleet/names";
import { toMachine } from "../../router";

interface Row extends Lock {
  machine: KnownMember | undefined;
}

const keyOf = (it: Row): string => it.name;
const COLUMNS: readonly Column<Row>[] = [
  { name: "lock", title: "Lock", narrow: "first", cell: keyOf },
  {
    name: "holder",
    title: "Held by",
    narrow: "below",
    cell: ({ holder, machine }) => (
      <span title={holder}>
        {machine ? <a href={toMachine(machine)}>{displayName(machine)}</a> : holder.slice(0, 8)}
      </span>
    ),
  },
  { name: "fence", title: "Fence", isNumber: true, width: "80px", cell: (it) => it.fence },
  { name: "waiting", title: "Waiting", isNumber: true, width: "80px", cell: (it) => it.waiting },
];

export function Locks(): VNode {
  const { value, error } = useAnswer(api.locks, [], { everyMs: 3000 });
  const locks =
    value && !error ? value.filter((it) => showsInternal() || !isInternal(it.name)) : [];
  const find = useMembers(locks.map((it) => it.holder));
  return (
    <Panel title="Locks">
      <Table
        label="Locks"
        columns={COLUMNS}
        rows={locks.map((it) => ({ ...it, machine: find(it.holder) }))}
        keyOf={keyOf}
        empty={
          error ? (
            <Empty kind="failed" says={error.message} />
          ) : value ? (
            <Empty kind="none" says="No lock is held." />
          ) : (
            <Empty kind="loading" says="Locks are loading" />
          )
        }
      />
    </Panel>
  );
}

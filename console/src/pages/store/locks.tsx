// The locks that are held, and the machines that hold them.

import type { VNode } from "preact";
import type { Lock } from "../../api-types";
import { api } from "../../api";
import { EmptyState } from "../../components/empty-state";
import { showsInternal } from "../../components/internal";
import { Panel } from "../../components/panel";
import { Table, type Column } from "../../components/table";
import { useQuery } from "../../data";
import { useMembers, type KnownMember } from "../../fleet/members";
import { displayName, isInternal } from "../../fleet/names";
import { machineUrl } from "../../router";

interface Row extends Lock {
  machine: KnownMember | undefined;
}

const keyOf = (row: Row): string => row.name;
const COLUMNS: readonly Column<Row>[] = [
  { name: "lock", title: "Lock", narrow: "first", cell: keyOf },
  {
    name: "holder",
    title: "Held by",
    narrow: "below",
    cell: ({ holder, machine }) => (
      <span title={holder}>
        {machine ? <a href={machineUrl(machine)}>{displayName(machine)}</a> : holder.slice(0, 8)}
      </span>
    ),
  },
  {
    name: "fence",
    title: "Fencing token",
    isNumber: true,
    width: "100px",
    cell: (row) => row.fence,
  },
  { name: "waiting", title: "Waiting", isNumber: true, width: "80px", cell: (row) => row.waiting },
];

export function Locks(): VNode {
  const { value, error } = useQuery(api.locks, [], { intervalMs: 3000 });
  const locks =
    value && !error ? value.filter((lock) => showsInternal() || !isInternal(lock.name)) : [];
  const find = useMembers(locks.map((lock) => lock.holder));
  return (
    <Panel title="Locks">
      <Table
        label="Locks"
        columns={COLUMNS}
        rows={locks.map((lock) => ({ ...lock, machine: find(lock.holder) }))}
        keyOf={keyOf}
        empty={
          error ? (
            <EmptyState kind="failed" message={error.message} />
          ) : value ? (
            <EmptyState kind="none" message="No lock is held." />
          ) : (
            <EmptyState kind="loading" message="Locks are loading" />
          )
        }
      />
    </Panel>
  );
}

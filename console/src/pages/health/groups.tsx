// The ordered groups that the agent is in, such as the one that holds the fleet's store.

import type { VNode } from "preact";
import type { OrderedGroup } from "../../api-types";
import { InternalSwitch, showsInternal } from "../../components/internal";
import { StatusIcon } from "../../components/status-icon";
import { Panel } from "../../components/panel";
import { Table, type Column } from "../../components/table";
import { useData } from "../../data";
import { useMembers } from "../../fleet/members";
import { displayName, isInternal } from "../../fleet/names";
import { groups } from "../../fleet/sources";
import { formatCount } from "../../units";

interface Row extends OrderedGroup {
  /** The names of its keepers, the leader first. */
  names: string[];
}

const STORE = "&store";
const ROLE_LABELS = { member: "Member", follower: "Learner", lent: "Witness" };
const keyOf = (row: Row): string => row.topic;
const groupName = (group: OrderedGroup): string =>
  group.topic === STORE ? "The fleet's store" : group.topic;
const isHidden = (group: OrderedGroup): boolean =>
  isInternal(group.topic) && group.topic !== STORE && !group.paused;
const COLUMNS: readonly Column<Row>[] = [
  {
    name: "topic",
    title: "Group",
    value: groupName,
    narrow: "first",
    cell: (row) => (
      <>
        <StatusIcon
          kind={row.paused ? "doubtful" : "up"}
          {...(row.paused && { label: "Paused" })}
        />{" "}
        {groupName(row)}
      </>
    ),
  },
  {
    name: "keepers",
    title: "Keepers",
    value: (row) => row.names.length,
    narrow: "below",
    cell: (row) => row.names.join(", "),
  },
  {
    name: "part",
    title: "This agent",
    value: (row) => row.part,
    width: "120px",
    cell: (row) => ROLE_LABELS[row.part],
  },
  {
    name: "lag",
    title: "Lag",
    value: (row) => row.lag,
    isNumber: true,
    width: "70px",
    cell: (row) => formatCount(row.lag),
  },
  {
    name: "members",
    title: "Members",
    value: (row) => row.members.length,
    isNumber: true,
    width: "90px",
    cell: (row) => formatCount(row.members.length),
  },
  {
    name: "position",
    title: "Messages",
    value: (row) => row.position,
    isNumber: true,
    width: "110px",
    narrow: "end",
    cell: (row) => formatCount(row.position),
  },
];

/** Renders nothing if the agent is in no group. */
export function Groups(): VNode | null {
  const { value } = useData(groups);
  const find = useMembers(value?.flatMap((group) => [group.sequencer, ...group.keepers]) ?? []);
  if (!value?.length) return null;
  const nameOf = (member: string): string =>
    displayName(find(member) ?? { name: member.slice(0, 8) });
  const rows = value
    .filter((group) => showsInternal() || !isHidden(group))
    .map((group): Row => {
      const others = group.keepers.filter((keeper) => keeper !== group.sequencer).map(nameOf);
      return { ...group, names: [`${nameOf(group.sequencer)} (leader)`, ...others] };
    });
  const paused = rows.filter((row) => row.paused);
  return (
    <Panel id="groups" title="Ordered groups" actions={value.some(isHidden) && <InternalSwitch />}>
      {paused.length > 0 && (
        <p class="blocked">
          {paused.map(groupName).join(", ")}: no quorum, since too few keepers reach each other.
        </p>
      )}
      <Table label="Ordered groups" columns={COLUMNS} rows={rows} keyOf={keyOf} />
    </Panel>
  );
}

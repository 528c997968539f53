// The ordered groups that the agent is in, such as the one that holds the fleet's store.

import type { VNode } from "preact";
import type { OrderedGroup } from "../../answers";
import { InternalSwitch, showsInternal } from "../../components/internal";
import { StateMark } from "../../components/mark";
import { Panel } from "../../components/panel";
import { Table, type Column } from "../../components/table";
import { useData } from "../../data";
import { useMembers } from "../../fleet/members";
import { displayName, isInternal } from "../../fleet/names";
import { groups } from "../../fleet/sources";
import { count } from "../../units";

interface Row extends OrderedGroup {
  /** The names of its keepers, the sequencer first. */
  names: string[];
}

const STORE = "&store";
const PARTS = { member: "Member", follower: "Learner", lent: "Witness" };
const keyOf = (it: Row): string => it.topic;
const called = (it: OrderedGroup): string => (it.topic === STORE ? "The fleet's store" : it.topic);
const isHidden = (it: OrderedGroup): boolean =>
  isInternal(it.topic) && it.topic !== STORE && !it.paused;
const COLUMNS: readonly Column<Row>[] = [
  {
    name: "topic",
    title: "Group",
    value: called,
    narrow: "first",
    cell: (it) => (
      <>
        <StateMark kind={it.paused ? "doubtful" : "up"} {...(it.paused && { label: "Paused" })} />{" "}
        {called(it)}
      </>
    ),
  },
  {
    name: "keepers",
    title: "Kept by",
    value: (it) => it.names.length,
    narrow: "below",
    cell: (it) => it.names.join(", "),
  },
  {
    name: "part",
    title: "This agent",
    value: (it) => it.part,
    width: "120px",
    cell: (it) => PARTS[it.part],
  },
  {
    name: "lag",
    title: "Lag",
    value: (it) => it.lag,
    isNumber: true,
    width: "70px",
    cell: (it) => count(it.lag),
  },
  {
    name: "members",
    title: "Members",
    value: (it) => it.members.length,
    isNumber: true,
    width: "90px",
    cell: (it) => count(it.members.length),
  },
  {
    name: "position",
    title: "Messages",
    value: (it) => it.position,
    isNumber: true,
    width: "110px",
    narrow: "end",
    cell: (it) => count(it.position),
  },
];

/** Nothing while the agent is in no group. */
export function Groups(): VNode | null {
  const { value } = useData(groups);
  const find = useMembers(value?.flatMap((it) => [it.sequencer, ...it.keepers]) ?? []);
  if (!value?.length) return null;
  const nameOf = (member: string): string =>
    displayName(find(member) ?? { name: member.slice(0, 8) });
  const rows = value
    .filter((it) => showsInternal() || !isHidden(it))
    .map((it): Row => {
      const others = it.keepers.filter((keeper) => keeper !== it.sequencer).map(nameOf);
      return { ...it, names: [`${nameOf(it.sequencer)} (sequencer)`, ...others] };
    });
  const paused = rows.filter((it) => it.paused);
  return (
    <Panel id="groups" title="Ordered groups" actions={value.some(isHidden) && <InternalSwitch />}>
      {paused.length > 0 && (
        <p class="blocked">
          {paused.map(called).join(", ")}: no quorum, since too few keepers reach each other.
        </p>
      )}
      <Table label="Ordered groups" columns={COLUMNS} rows={rows} keyOf={keyOf} />
    </Panel>
  );
}

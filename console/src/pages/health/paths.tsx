// The network paths from the agent to other regions.

import type { VNode } from "preact";
import type { Path } from "../../answers";
import { Panel } from "../../components/panel";
import { Table, type Column } from "../../components/table";
import { useData } from "../../data";
import { paths } from "../../fleet/sources";
import { percent, quantity } from "../../units";

const keyOf = (it: Path): string => it.zone;

function rateOf({ rate, full }: Path): string {
  if (rate === null) return "no data";
  return `${full ? "full at" : "at least"} ${quantity(rate, "bytes/s")}`;
}

const COLUMNS: readonly Column<Path>[] = [
  { name: "zone", title: "To", value: keyOf, narrow: "first", cell: keyOf },
  {
    name: "rtt",
    title: "Round trip",
    value: (it) => it.rtt ?? undefined,
    isNumber: true,
    width: "110px",
    narrow: "end",
    cell: (it) => (it.rtt === null ? "no answer" : `${(it.rtt * 1000).toFixed(1)} ms`),
  },
  {
    name: "loss",
    title: "Loss",
    value: (it) => it.loss,
    isNumber: true,
    width: "80px",
    narrow: "below",
    cell: (it) => percent(it.loss),
  },
  {
    name: "rate",
    title: "Rate",
    value: (it) => it.rate ?? undefined,
    isNumber: true,
    width: "170px",
    narrow: "below-end",
    cell: rateOf,
  },
];

/** Nothing while the fleet has one region. */
export function Paths(): VNode | null {
  const { value } = useData(paths);
  if (!value?.length) return null;
  return (
    <Panel id="paths" title="Paths to other regions">
      <Table label="Paths to other regions" columns={COLUMNS} rows={value} keyOf={keyOf} />
    </Panel>
  );
}

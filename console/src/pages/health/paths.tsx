// The network paths from the agent to other regions.

import type { VNode } from "preact";
import type { Path } from "../../api-types";
import { Panel } from "../../components/panel";
import { Table, type Column } from "../../components/table";
import { useData } from "../../data";
import { paths } from "../../fleet/sources";
import { formatPercent, formatQuantity } from "../../units";

const keyOf = (path: Path): string => path.zone;

function rateOf({ rate, full }: Path): string {
  if (rate === null) return "no data";
  return `${full ? "full at" : "at least"} ${formatQuantity(rate, "bytes/s")}`;
}

const COLUMNS: readonly Column<Path>[] = [
  { name: "zone", title: "To", value: keyOf, narrow: "first", cell: keyOf },
  {
    name: "rtt",
    title: "Round trip",
    value: (path) => path.rtt ?? undefined,
    isNumber: true,
    width: "110px",
    narrow: "end",
    cell: (path) => (path.rtt === null ? "no answer" : `${(path.rtt * 1000).toFixed(1)} ms`),
  },
  {
    name: "loss",
    title: "Loss",
    value: (path) => path.loss,
    isNumber: true,
    width: "80px",
    narrow: "below",
    cell: (path) => formatPercent(path.loss),
  },
  {
    name: "rate",
    title: "Rate",
    value: (path) => path.rate ?? undefined,
    isNumber: true,
    width: "170px",
    narrow: "below-end",
    cell: rateOf,
  },
];

/** Renders nothing if the fleet has one region. */
export function Paths(): VNode | null {
  const { value } = useData(paths);
  if (!value?.length) return null;
  return (
    <Panel id="paths" title="Paths to other regions">
      <Table label="Paths to other regions" columns={COLUMNS} rows={value} keyOf={keyOf} />
    </Panel>
  );
}

// The table's columns: the defaults, and any attributes that the user selects.

import type { VNode } from "preact";
import { StatusIcon } from "../../components/status-icon";
import { Meter } from "../../components/meter";
import type { Column, Sort } from "../../components/table";
import type { Attributes } from "../../api-types";
import { loadOf } from "../../fleet/model";
import { displayName } from "../../fleet/names";
import { formatUsage, formatPercent, formatDuration, formatSpan } from "../../units";
import { asNumber, formatValue } from "../../values";
import { isUserVisible, attributeTitle, formatAttribute } from "./attributes";
import { quoteIdentifier } from "./filter";
import type { MachineRow, Query } from "./listing";

export interface MachineColumn extends Column<MachineRow> {
  /** The attributes that it shows. */
  requiredAttributes: readonly string[];
  /** Its value in SQL. Without it, agents can't sort by it. */
  sql?: string;
}

const NAME: MachineColumn = {
  name: "name",
  title: "Machine",
  requiredAttributes: ["hostname"],
  sql: "id",
  value: displayName,
  narrow: "first",
  width: "1.1fr",
  cell: (machine) => (
    <>
      <StatusIcon kind={machine.state} label={machine.state} /> {displayName(machine)}
    </>
  ),
};

/** The columns that are shown unless the user chooses others. */
const DEFAULT_COLUMNS: readonly MachineColumn[] = [
  {
    name: "zone",
    title: "Region",
    requiredAttributes: [],
    sql: "zone",
    value: (machine) => machine.zone,
    narrow: "below",
    width: "1.2fr",
    cell: (machine) => machine.zone,
  },
  {
    name: "load",
    title: "Load",
    requiredAttributes: ["load", "cpus"],
    sql: "load * 1.0 / cpus",
    value: (machine) => (machine.state === "down" ? undefined : loadOf(machine)),
    isNumber: true,
    narrow: "end",
    cell: loadCell,
  },
  {
    name: "memory",
    title: "Memory in use",
    requiredAttributes: ["memory", "memory_used"],
    sql: "memory_used",
    value: (machine) =>
      machine.state === "down" ? undefined : asNumber(machine.attributes.memory_used),
    isNumber: true,
    width: "1.3fr",
    cell: memoryCell,
  },
  {
    name: "heard",
    title: "Last seen",
    requiredAttributes: [],
    isNumber: true,
    narrow: "below-end",
    cell: (machine) => <span class="soft">{formatLastSeen(machine)}</span>,
  },
];
const DEFAULT_NAMES = DEFAULT_COLUMNS.map((column) => column.name);
/** Names used by the default columns, and so unavailable for attribute columns. */
const RESERVED_NAMES: ReadonlySet<string> = new Set([NAME.name, "memory_used", ...DEFAULT_NAMES]);

function loadCell(machine: MachineRow): VNode | string {
  const value = machine.state === "down" ? undefined : loadOf(machine);
  if (value === undefined) return "–";
  const { load: busy, cpus } = machine.attributes;
  return (
    <span title={`${formatValue(busy)} on ${formatValue(cpus)} CPUs`}>
      {formatPercent(value)} <Meter value={value} />
    </span>
  );
}

function memoryCell({ state, attributes }: MachineRow): string {
  const [all, used] = [asNumber(attributes.memory), asNumber(attributes.memory_used)];
  return state === "down" || all === undefined || used === undefined
    ? "–"
    : formatUsage(used * all, all);
}

/** The age is exact for the local region, and an upper bound for remote ones. */
function formatLastSeen({ since, age, maxAge }: MachineRow): string {
  const seconds = since ? (Date.now() - since.getTime()) / 1000 : age;
  if (seconds !== undefined) return seconds < 1 ? "now" : `${formatDuration(seconds)} ago`;
  return maxAge === undefined ? "–" : `within ${formatSpan(maxAge)}`;
}

function attributeColumn(name: string, isNumber: boolean): MachineColumn {
  return {
    name,
    title: attributeTitle(name),
    requiredAttributes: [name],
    sql: quoteIdentifier(name),
    isNumber,
    value: ({ attributes }) => attributes[name],
    cell: ({ attributes }) => formatAttribute(name, attributes[name]) || "–",
  };
}

/** Parses the URL parameter, such as `zone,load,role`. `sample` determines which are numeric. */
export function parseColumns(
  parameter: string | undefined,
  sample: Attributes = {},
): MachineColumn[] {
  const names = parameter === undefined ? DEFAULT_NAMES : parameter.split(",");
  const custom = new Set(names.filter(isAttribute));
  return [
    NAME,
    ...DEFAULT_COLUMNS.filter((column) => names.includes(column.name)),
    ...[...custom].map((name) => attributeColumn(name, asNumber(sample[name]) !== undefined)),
  ];
}

/** Whether an attribute can be a column of its own. */
export function isAttribute(name: string): boolean {
  return /^[a-z0-9_.]+$/.test(name) && isUserVisible(name) && !RESERVED_NAMES.has(name);
}

/** Formats the URL parameter; undefined for the default columns. */
export function formatColumns(names: readonly string[]): string | undefined {
  const text = names.join(",");
  // An empty parameter would be dropped from the URL.
  return text === DEFAULT_NAMES.join(",") ? undefined : text || NAME.name;
}

/** The default columns, as options for the picker. */
export const COLUMN_OPTIONS = DEFAULT_COLUMNS.map(({ name, title }) => ({ name, title }));

/** The server-side sort order for a column. */
export function orderOf(sort: Sort | undefined, columns: readonly MachineColumn[]): Query["order"] {
  const sql = columns.find((column) => column.name === sort?.column)?.sql;
  return sort && sql !== undefined ? { sql, isDescending: sort.isDescending } : undefined;
}

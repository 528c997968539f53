// The table's columns: usual ones, and any attributes that the user chooses.

import type { VNode } from "preact";
import { StateMark } from "../../components/mark";
import { Meter } from "../../components/meter";
import type { Column, Sort } from "../../components/table";
import type { Attributes, Json } from "../../answers";
import { loadOf, number } from "../../fleet/model";
import { displayName } from "../../fleet/names";
import { part, percent, shown, span } from "../../units";
import { isForPeople, titleOf, valueOf } from "./attributes";
import { quoted } from "./filter";
import type { Found, Query } from "./listing";

export interface MachineColumn extends Column<Found> {
  /** The attributes that it shows. */
  needs: readonly string[];
  /** Its value in SQL. Without it, agents can't sort by it. */
  sql?: string;
}

const NAME: MachineColumn = {
  name: "name",
  title: "Machine",
  needs: ["hostname"],
  sql: "id",
  value: displayName,
  narrow: "first",
  width: "1.1fr",
  cell: (it) => (
    <>
      <StateMark kind={it.state} label={it.state} /> {displayName(it)}
    </>
  ),
};

/** The columns that are shown unless the user chooses others. */
const USUAL: readonly MachineColumn[] = [
  {
    name: "zone",
    title: "Region",
    needs: [],
    sql: "zone",
    value: (it) => it.zone,
    narrow: "below",
    width: "1.2fr",
    cell: (it) => it.zone,
  },
  {
    name: "load",
    title: "Load",
    needs: ["load", "cpus"],
    sql: "load * 1.0 / cpus",
    value: (it) => (it.state === "down" ? undefined : loadOf(it)),
    isNumber: true,
    narrow: "end",
    cell: load,
  },
  {
    name: "memory",
    title: "Memory in use",
    needs: ["memory", "memory_used"],
    sql: "memory_used",
    value: (it) => (it.state === "down" ? undefined : number(it.attributes.memory_used)),
    isNumber: true,
    width: "1.3fr",
    cell: memory,
  },
  {
    name: "heard",
    title: "Last seen",
    needs: [],
    isNumber: true,
    narrow: "below-end",
    cell: (it) => <span class="soft">{heard(it)}</span>,
  },
];
const USUAL_NAMES = USUAL.map((it) => it.name);
/** No attribute of these names can be a column: they stand in usual ones. */
const TAKEN: ReadonlySet<string> = new Set([NAME.name, "memory_used", ...USUAL_NAMES]);

function load(machine: Found): VNode | string {
  const value = machine.state === "down" ? undefined : loadOf(machine);
  if (value === undefined) return "–";
  const { load: busy, cpus } = machine.attributes;
  return (
    <span title={`${shown(busy)} on ${shown(cpus)} CPUs`}>
      {percent(value)} <Meter value={value} />
    </span>
  );
}

function memory({ state, attributes }: Found): string {
  const [all, used] = [number(attributes.memory), number(attributes.memory_used)];
  return state === "down" || all === undefined || used === undefined ? "–" : part(used * all, all);
}

/** Agents of the same region know when a machine was heard; of others they know a limit. */
function heard({ since, age, within }: Found): string {
  const seconds = since ? (Date.now() - since.getTime()) / 1000 : age;
  if (seconds !== undefined) return seconds < 1 ? "now" : `${span(seconds)} ago`;
  return within === undefined ? "–" : `within ${span(within)}`;
}

function ofAttribute(name: string, isNumber: boolean): MachineColumn {
  return {
    name,
    title: titleOf(name),
    needs: [name],
    sql: quoted(name),
    isNumber,
    value: ({ attributes: { [name]: value } }) => sortable(value),
    cell: ({ attributes }) => valueOf(name, attributes[name]) || "–",
  };
}

function sortable(value: Json | undefined): string | number | undefined {
  return typeof value === "number" ? value : shown(value) || undefined;
}

/**
 * Reads the chosen columns from an address: `zone,load,role`. Some machine's attributes tell which
 * are numbers.
 */
export function columnsOf(parameter: string | undefined, sample: Attributes = {}): MachineColumn[] {
  const names = parameter === undefined ? USUAL_NAMES : parameter.split(",");
  const own = new Set(names.filter(isAttribute));
  return [
    NAME,
    ...USUAL.filter((it) => names.includes(it.name)),
    ...[...own].map((name) => ofAttribute(name, typeof sample[name] === "number")),
  ];
}

/** Whether an attribute can be a column of its own. */
export function isAttribute(name: string): boolean {
  return /^[a-z0-9_.]+$/.test(name) && isForPeople(name) && !TAKEN.has(name);
}

/** Writes columns for an address; undefined for the usual ones. */
export function nameOfColumns(names: readonly string[]): string | undefined {
  const text = names.join(",");
  // An address has no empty parameters.
  return text === USUAL_NAMES.join(",") ? undefined : text || NAME.name;
}

/** Usual columns to choose from. */
export const CHOICES = USUAL.map(({ name, title }) => ({ name, title }));

/** How agents sort by a column. */
export function orderOf(sort: Sort | undefined, columns: readonly MachineColumn[]): Query["order"] {
  const sql = columns.find((it) => it.name === sort?.column)?.sql;
  return sort && sql !== undefined ? { sql, isDown: sort.isDown } : undefined;
}

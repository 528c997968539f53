// The result of a query as bars.

import type { VNode } from "preact";
import { useMemo } from "preact/hooks";
import type { Attributes } from "../../answers";
import { Empty } from "../../components/empty";
import { Meter } from "../../components/meter";
import { several, shown } from "../../units";
import { MACHINES, barsOf } from "./bars";

/** More bars say less than a table. */
const MOST = 200;

interface Props {
  columns: readonly string[];
  rows: readonly Attributes[];
  /** What a row is. */
  noun: string;
  /** The column whose values have a bar each, and the one that gives their length. */
  by: string | undefined;
  of: string | undefined;
  onChange: (chosen: { by?: string; of?: string }) => void;
}

export function ResultChart({ columns, rows, noun, by, of, onChange }: Props): VNode {
  const numbers = columns.filter((name) => rows.some((row) => typeof row[name] === "number"));
  const names = columns.filter((name) => !numbers.includes(name));
  const known = (name: string | undefined): string | undefined =>
    name !== undefined && columns.includes(name) ? name : undefined;
  const group = known(by) ?? names[0] ?? columns[0] ?? "";
  const length = of === MACHINES ? of : (known(of) ?? numbers[0] ?? MACHINES);
  const bars = useMemo(() => barsOf(rows, group, length), [rows, group, length]);
  const shownBars = bars.slice(0, MOST);
  const top = Math.max(...bars.map((it) => it.value), 0) || 1;
  const isMean = length !== MACHINES && bars.some((it) => it.rows > 1);
  return (
    <section class="panel result-chart" aria-label="Chart">
      <header>
        <label>
          {isMean ? "Mean of" : "Show"}{" "}
          <select
            class="field"
            value={length}
            onChange={(event) => onChange({ of: event.currentTarget.value })}
          >
            {numbers.map((name) => (
              <option key={name}>{name}</option>
            ))}
            <option value={MACHINES}>number of {noun}s</option>
          </select>
        </label>
        <label>
          by{" "}
          <select
            class="field"
            value={group}
            onChange={(event) => onChange({ by: event.currentTarget.value })}
          >
            {columns.map((name) => (
              <option key={name}>{name}</option>
            ))}
          </select>
        </label>
      </header>
      {bars.length === 0 && <Empty kind="filtered" says={`No ${noun} has such a value.`} />}
      <ol>
        {shownBars.map(({ name, value, rows: number }) => (
          <li key={name} title={isMean ? `${name}: ${several(number, noun)}` : name}>
            <span class="cut">{name}</span>
            <Meter value={value} max={top} />
            <b>{shown(value)}</b>
          </li>
        ))}
      </ol>
      {bars.length > MOST && (
        <p class="second">
          The first {MOST} of {several(bars.length, "bar")}.
        </p>
      )}
    </section>
  );
}

// The result of a query as bars.

import type { VNode } from "preact";
import { useMemo } from "preact/hooks";
import type { Attributes } from "../../api-types";
import { EmptyState } from "../../components/empty-state";
import { Meter } from "../../components/meter";
import { pluralise } from "../../units";
import { isNumber } from "../../values";
import { MACHINES, barsOf } from "./bars";

/** Beyond this many bars, a table is more readable. */
const BARS_MAX = 200;

interface Props {
  columns: readonly string[];
  rows: readonly Attributes[];
  /** What a row is. */
  noun: string;
  /** The columns to group by and to measure. */
  by: string | undefined;
  of: string | undefined;
  onChange: (selected: { by?: string; of?: string }) => void;
}

export function ResultChart({ columns, rows, noun, by, of, onChange }: Props): VNode {
  const numbers = columns.filter((name) => rows.some((row) => isNumber(row[name])));
  const names = columns.filter((name) => !numbers.includes(name));
  const validColumn = (name: string | undefined): string | undefined =>
    name !== undefined && columns.includes(name) ? name : undefined;
  const group = validColumn(by) ?? names[0] ?? columns[0] ?? "";
  const measure = of === MACHINES ? of : (validColumn(of) ?? numbers[0] ?? MACHINES);
  const bars = useMemo(() => barsOf(rows, group, measure), [rows, group, measure]);
  const visibleBars = bars.slice(0, BARS_MAX);
  const top = Math.max(...bars.map((bar) => bar.value), 0) || 1;
  const isMean = measure !== MACHINES && bars.some((bar) => bar.rows > 1);
  return (
    <section class="panel result-chart" aria-label="Chart">
      <header>
        <label>
          {isMean ? "Mean of" : "Show"}{" "}
          <select
            class="field"
            value={measure}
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
      {bars.length === 0 && <EmptyState kind="filtered" message={`No ${noun} has such a value.`} />}
      <ol>
        {visibleBars.map(({ name, value, text, rows: count }) => (
          <li key={name} title={isMean ? `${name}: ${pluralise(count, noun)}` : name}>
            <span>{name}</span>
            <Meter value={value} max={top} />
            <b>{text}</b>
          </li>
        ))}
      </ol>
      {bars.length > BARS_MAX && (
        <p class="second">
          The first {BARS_MAX} of {pluralise(bars.length, "bar")}.
        </p>
      )}
    </section>
  );
}

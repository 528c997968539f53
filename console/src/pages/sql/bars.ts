// A query's rows as the bars of a chart.

import type { Attributes } from "../../api-types";
import { formatValue } from "../../units";

export interface Bar {
  name: string;
  value: number;
  /** The number of rows aggregated. */
  rows: number;
}

/** A pseudo-column that counts rows. */
export const MACHINES = "machines";

/**
 * Groups rows by a column. A bar is the mean of another column, or the row count. Bars are sorted
 * descending, unless each is a single row.
 */
export function barsOf(rows: readonly Attributes[], groupBy: string, measure: string): Bar[] {
  const groups = new Map<string, { sum: number; rows: number }>();
  for (const row of rows) {
    const value = measure === MACHINES ? 1 : row[measure];
    if (typeof value !== "number") continue;
    const name = formatValue(row[groupBy]) || `no ${groupBy}`;
    const { sum, rows: count } = groups.get(name) ?? { sum: 0, rows: 0 };
    groups.set(name, { sum: sum + value, rows: count + 1 });
  }
  const bars = [...groups].map(([name, { sum, rows: count }]) => ({
    name,
    value: measure === MACHINES ? count : sum / count,
    rows: count,
  }));
  return bars.some((bar) => bar.rows > 1) ? bars.sort((a, b) => b.value - a.value) : bars;
}

// A query's rows as the bars of a chart.

import type { Attributes } from "../../api-types";
import { formatMean } from "../../units";
import { asNumber, formatValue } from "../../values";

export interface Bar {
  name: string;
  value: number;
  /** The value as text: exact, unless it is a mean. */
  text: string;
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
  const groups = new Map<string, { sum: number; rows: number; last: Attributes }>();
  for (const row of rows) {
    const value = measure === MACHINES ? 1 : asNumber(row[measure]);
    if (value === undefined) continue;
    const name = formatValue(row[groupBy]) || `no ${groupBy}`;
    const { sum, rows: count } = groups.get(name) ?? { sum: 0, rows: 0 };
    groups.set(name, { sum: sum + value, rows: count + 1, last: row });
  }
  const bars = [...groups].map(([name, { sum, rows: count, last }]): Bar => {
    if (measure === MACHINES) return { name, value: count, text: String(count), rows: count };
    const text = count > 1 ? formatMean(sum / count) : formatValue(last[measure]);
    return { name, value: sum / count, text, rows: count };
  });
  return bars.some((bar) => bar.rows > 1) ? bars.sort((a, b) => b.value - a.value) : bars;
}

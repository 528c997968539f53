// A summary function's output values.

import type { VNode } from "preact";
import type { Attributes, Json } from "../../api-types";
import { formatBytes, formatMean, formatPercent } from "../../units";
import { asNumber, formatValue } from "../../values";

/** The outputs of the built-in function `fleet` that are measurements. */
const MEASUREMENTS = new Map([
  ["fleet_load", formatMean],
  ["fleet_memory", formatBytes],
  ["fleet_memory_used", formatPercent],
]);

function formatOutput(name: string, value: Json): string {
  const [format, number] = [MEASUREMENTS.get(name), asNumber(value)];
  return format && number !== undefined ? format(number) : formatValue(value);
}

export function Values({
  names,
  values,
}: {
  names: readonly string[];
  values: Attributes;
}): VNode | null {
  if (!names.length) return null;
  return (
    <dl class="values">
      {names.map((name) => {
        const value = values[name] ?? null;
        return (
          <div key={name}>
            <dt>{name}</dt>
            <dd class={value === null ? "soft" : ""}>
              {value === null ? "no value" : formatOutput(name, value)}
            </dd>
          </div>
        );
      })}
    </dl>
  );
}

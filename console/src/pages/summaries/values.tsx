// A summary function's output values.

import type { VNode } from "preact";
import type { Attributes, Json } from "../../api-types";
import { formatBytes, formatPercent, formatValue } from "../../units";

/** Formats well-known attributes with their units. */
function formatOutput(name: string, value: Json): string {
  if (typeof value !== "number") return formatValue(value);
  if (/(^|_)memory$/.test(name)) return formatBytes(value);
  return /(^|_)memory_used$/.test(name) ? formatPercent(value) : formatValue(value);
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

// A bar that shows a ratio, usually next to its numeric value.

import type { VNode } from "preact";
import "./meter.css";

interface Props {
  value: number;
  max?: number;
  /** For screen readers, if there is no adjacent value. */
  label?: string;
}

export function Meter({ value, max = 1, label }: Props): VNode {
  const ratio = Math.min(1, Math.max(0, value / max));
  const ariaProps =
    label === undefined ? { "aria-hidden": true } : { role: "img" as const, "aria-label": label };
  return (
    <span class="meter" {...ariaProps}>
      <i style={{ width: `${(100 * ratio).toFixed(1)}%` }} />
    </span>
  );
}

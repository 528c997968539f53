// Status and event icons. Each has a distinct shape, so colour is never the only cue.

import type { VNode } from "preact";
import type { StatusKind } from "../fleet/status";
import "./status-icon.css";

const SHAPES: Readonly<Record<StatusKind, VNode>> = {
  well: (
    <>
      <circle cx="8" cy="8" r="7.2" />
      <path class="x" d="M4.9 8.3l2.2 2.2 4-4.6" />
    </>
  ),
  up: <circle cx="8" cy="8" r="4.5" />,
  doubtful: (
    <path d="M8 2 14.6 13.6H1.4Z" stroke="currentColor" stroke-width="2" stroke-linejoin="round" />
  ),
  down: (
    <>
      <rect x="1" y="1" width="14" height="14" rx="3.5" />
      <path class="x" d="M5.2 5.2l5.6 5.6M10.8 5.2l-5.6 5.6" />
    </>
  ),
  alarm: (
    <>
      <path
        d="M8 1.6 14.4 8 8 14.4 1.6 8Z"
        stroke="currentColor"
        stroke-width="1.6"
        stroke-linejoin="round"
      />
      <path class="x" d="M8 5v3.4M8 11v.1" />
    </>
  ),
  joined: <path d="M8 3v10M3 8h10" />,
  left: <path d="M3 8h10" />,
  restarted: <path d="M13 8a5 5 0 1 1-1.6-3.7M13 2v3h-3" />,
};

interface Props {
  kind: StatusKind;
  size?: 12 | 14 | 16 | 24;
  /** For screen readers, if there is no adjacent text. */
  label?: string;
}

export function StatusIcon({ kind, size = 14, label }: Props): VNode {
  return (
    <svg
      class={`mark ${kind}`}
      width={size}
      height={size}
      viewBox="0 0 16 16"
      {...(label === undefined ? { "aria-hidden": true } : { role: "img", "aria-label": label })}
    >
      {SHAPES[kind]}
    </svg>
  );
}

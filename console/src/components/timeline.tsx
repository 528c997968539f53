// Events, the newest first.

import type { VNode } from "preact";
import type { TimelineEntry } from "../fleet/status";
import { now } from "../now";
import { formatClock, formatDateTime } from "../units";
import { StatusIcon } from "./status-icon";
import { RichText } from "./rich-text";
import "./timeline.css";

interface Props {
  entries: readonly TimelineEntry[];
  /** Called with the event under the pointer. */
  onHover?: (entry?: TimelineEntry) => void;
}

export function Timeline({ entries, onHover }: Props): VNode {
  return (
    <ol class="timeline" onPointerLeave={() => onHover?.()}>
      {entries.map((entry) => (
        <li
          key={`${entry.at.getTime()}${entry.kind}${entry.zone}`}
          onPointerEnter={() => onHover?.(entry)}
        >
          <time dateTime={entry.at.toISOString()} title={formatDateTime(entry.at)}>
            {formatClock(entry.at, now.value)}
          </time>
          <StatusIcon kind={entry.kind} />
          <div>
            <p>
              <RichText text={entry.title} />
            </p>
            {entry.detail !== undefined && <p>{entry.detail}</p>}
          </div>
        </li>
      ))}
    </ol>
  );
}

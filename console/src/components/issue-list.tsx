// Issues that need an operator's attention, each with its suggested fix.

import type { VNode } from "preact";
import { useState } from "preact/hooks";
import type { Issue } from "../fleet/status";
import { now } from "../now";
import { toPlainText } from "../text";
import { formatDateTime, pluralise, formatDuration } from "../units";
import { CopyButton } from "./command";
import { StatusIcon } from "./status-icon";
import { RichText } from "./rich-text";
import "./issue-list.css";

export function IssueList({
  issues,
  max = 5,
}: {
  issues: readonly Issue[];
  max?: number;
}): VNode | null {
  const [isExpanded, setExpanded] = useState(false);
  if (!issues.length) return null;
  const visible = isExpanded ? issues : issues.slice(0, max);
  return (
    <section class="panel attention" aria-label="Needs attention">
      <ul>
        {visible.map((issue) => (
          <Item key={JSON.stringify(issue.title)} issue={issue} />
        ))}
      </ul>
      {visible.length < issues.length && (
        <button type="button" class="more" onClick={() => setExpanded(true)}>
          Show all {pluralise(issues.length, "issue")}
        </button>
      )}
    </section>
  );
}

function Item({ issue }: { issue: Issue }): VNode {
  const { kind, title, remedy, command, since, link } = issue;
  return (
    <li>
      <StatusIcon kind={kind} size={16} />
      <div class="grow">
        <strong>
          <RichText text={title} />
        </strong>
        {remedy && (
          <p>
            <RichText text={remedy} />
          </p>
        )}
      </div>
      {since && (
        <time class="second" dateTime={since.toISOString()} title={formatDateTime(since)}>
          {formatDuration((now.value.getTime() - since.getTime()) / 1000)}
        </time>
      )}
      {command !== undefined ? (
        <CopyButton text={command} />
      ) : (
        link && (
          <a class="button" href={link.href}>
            {link.label}
            <span class="unseen">: {toPlainText(title)}</span>
          </a>
        )
      )}
    </li>
  );
}

// Placeholder for loading, empty and error states, with a suggested next step.

import type { VNode } from "preact";
import { Command } from "./command";
import { StatusIcon } from "./status-icon";
import "./empty-state.css";

interface Props {
  kind: "loading" | "none" | "filtered" | "failed";
  message: string;
  command?: string;
  retry?: () => void;
}

export function EmptyState({ kind, message, command, retry }: Props): VNode {
  // A skeleton, which appears only if loading is slow.
  if (kind === "loading") {
    return (
      <div class="empty loading" role="status">
        <span class="unseen">{message}</span>
        <i />
        <i />
        <i />
      </div>
    );
  }
  return (
    <div class="empty">
      <p role={kind === "failed" ? "alert" : "status"}>
        {kind === "failed" && <StatusIcon kind="alarm" />} {message}
      </p>
      {command !== undefined && <Command text={command} />}
      {retry && (
        <button type="button" class="button" onClick={retry}>
          Try again
        </button>
      )}
    </div>
  );
}

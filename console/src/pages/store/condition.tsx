// The store's availability, size and keepers.

import type { VNode } from "preact";
import type { Keeper, StoreStatus } from "../../api-types";
import { IssueList } from "../../components/issue-list";
import { RichText } from "../../components/rich-text";
import { StatusIcon } from "../../components/status-icon";
import { useData } from "../../data";
import { verdict } from "../../fleet/sources";
import { isAboutStore, reasonIssue } from "../../fleet/status";
import { parseInlineCode, toSentence } from "../../text";
import { formatBytes, formatUsage, pluralise } from "../../units";

/** The share of its limit at which the agent raises the alarm `store_full`. */
const NEARLY_FULL = 0.8;
/** With less room than the largest value needs, the store refuses writes. */
const VALUE_BYTES_MAX = 1 << 20;

/** The states before a store serves its first call, which are no outage. */
const PENDING: ReadonlySet<string> = new Set(["starting", "no_peers", "too_few_agents"]);

const KEEPER_ICONS = {
  healthy: "up",
  reachable: "doubtful",
  unknown: "doubtful",
  failing: "down",
  unreachable: "down",
} as const;

export function Condition({ status }: { status: StoreStatus }): VNode {
  const { availability, keeper_list: keepers, size_bytes: size, limit_bytes: limit } = status;
  const reasons = useData(verdict).value?.reasons ?? [];
  const alarms = reasons.filter((reason) => reason.subject === "alarm" && isAboutStore(reason));
  const isAvailable = availability === "available";
  const isFull = (size ?? 0) + VALUE_BYTES_MAX > limit;
  const isWell =
    isAvailable
    && !alarms.length
    && (size ?? 0) < NEARLY_FULL * limit
    && keepers.every((keeper) => keeper.state === "healthy");
  const isDown = isFull || !(isAvailable || PENDING.has(availability));
  const kind = isDown ? "down" : isWell ? "up" : "doubtful";
  return (
    <section class="condition" aria-label="Condition">
      <p role="status">
        <StatusIcon kind={kind} />{" "}
        {isAvailable && isFull ? (
          "The store is full."
        ) : (
          <RichText text={parseInlineCode(toSentence(status.detail))} />
        )}
        {isAvailable
          && ` It has ${pluralise(status.keepers, "keeper")}`
            + ` and tolerates ${pluralise(status.tolerated_failures, "failure")}.`}{" "}
        {size === undefined
          ? `Its limit is ${formatBytes(limit)}; agents with a replica know its size.`
          : `It holds ${formatUsage(size, limit)}.`}
      </p>
      {keepers.length > 0 && (
        <ul class="keepers" aria-label="Keepers">
          {keepers.map((keeper) => (
            <li key={keeper.id}>
              <StatusIcon kind={KEEPER_ICONS[keeper.state]} /> {describeKeeper(keeper)}
            </li>
          ))}
        </ul>
      )}
      <IssueList issues={alarms.map(reasonIssue)} />
    </section>
  );
}

function describeKeeper({ id, name, role, state }: Keeper): string {
  return `${name ?? id.slice(0, 8)}: ${role}, ${state}`;
}

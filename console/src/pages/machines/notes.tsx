// How much of the fleet the table shows, and why it is empty.

import type { VNode } from "preact";
import { ApiError } from "../../api";
import { EmptyState } from "../../components/empty-state";
import type { Zone } from "../../fleet/model";
import { setParameters, type Parameters } from "../../router";
import { toSentence } from "../../text";
import { formatCount, pluralise } from "../../units";
import type { Rows } from "./rows";

/**
 * The agent's error for an invalid filter, if any. Strips the position and the closing parenthesis,
 * which refer to the generated query.
 */
export function filterErrorOf({ error }: Rows, { q }: Parameters): string | undefined {
  if (q === undefined || !(error instanceof ApiError) || error.status !== 400) return undefined;
  const reason = error.message.replace(/^(line \d+, column \d+|byte \d+): /, "");
  return toSentence(reason.replace(/ here: \) was found$/, " at the end"));
}

/** Describes what the table omits. `scope` is the displayed zone. */
export function tableNotes(
  result: Rows,
  { q, state }: Parameters,
  scope: Zone | undefined,
): string[] {
  const { rows, isPartial, isRunningOnly, loaded, error } = result;
  const { total = 0, counts } = scope ?? {};
  const down = counts?.down ?? 0;
  const amount = pluralise(rows.length, "machine");
  const notes: string[] = [];
  if (!loaded) return notes;
  if (isPartial && q === undefined && state === undefined)
    notes.push(`Showing ${formatCount(rows.length)} of ${pluralise(total, "machine")}.`);
  else if (isPartial) notes.push(`Showing the first ${amount} that match.`);
  else if (q !== undefined && rows.length > 0)
    notes.push(`${amount} ${rows.length === 1 ? "matches" : "match"}.`);
  if (isRunningOnly && down > 0 && state !== "up")
    notes.push("Conditions in SQL find running machines only.");
  else if (q === undefined && state === "down" && down > rows.length)
    notes.push(
      `${formatCount(down - rows.length)} more in other regions: only agents there know which.`,
    );
  if (loaded.silent > 0)
    notes.push(`${pluralise(loaded.silent, "region")} did not answer: machines there are missing.`);
  if (error) notes.push(`Newer data is missing: ${toSentence(error.message)}`);
  return notes;
}

/** The table's empty state. */
export function NoRows({
  result,
  isInvalidFilter,
}: {
  result: Rows;
  isInvalidFilter: boolean;
}): VNode {
  const { loaded, listing, error } = result;
  if (loaded || isInvalidFilter)
    return (
      <div class="none">
        <EmptyState
          kind="filtered"
          message={isInvalidFilter ? "The filter is not understood." : "No machine matches."}
        />
        <button
          type="button"
          class="button"
          onClick={() => setParameters({ q: undefined, state: undefined })}
        >
          Show all machines
        </button>
      </div>
    );
  if (!error) return <EmptyState kind="loading" message="Machines are loading" />;
  return (
    <EmptyState
      kind="failed"
      message={toSentence(error.message)}
      retry={() => void listing.source.reload()}
    />
  );
}

// The agent's event log, newest first: in full, or around a selected time.

import type { VNode } from "preact";
import { useMemo, useState } from "preact/hooks";
import type { History } from "../../api-types";
import { api } from "../../api";
import { EmptyState } from "../../components/empty-state";
import { Panel } from "../../components/panel";
import { Timeline } from "../../components/timeline";
import { Source, useData } from "../../data";
import { hostNames } from "../../fleet/names";
import { timelineEntries, type TimelineEntry } from "../../fleet/status";
import { setParameters, pageUrl } from "../../router";
import { formatClock } from "../../units";
import { parseTimeParameter, formatTimeParameter } from "./time-parameter";

const MINUTE_MS = 60_000;
/** Events at most this long before or after the chosen minute are shown. */
const CONTEXT_MS = 5 * MINUTE_MS;
/** A restart supersedes events of the previous two minutes; one more allows for rounding. */
const REFETCH_OVERLAP_MS = 3 * MINUTE_MS;
/** The number of entries revealed at a time. */
const PAGE_SIZE = 60;

/** The full log. A new event refetches only the last few minutes. */
export const log = new Source(loader(), { urgentEvents: ["history"] });

function loader(): (signal: AbortSignal) => Promise<History> {
  let cached: History | undefined;
  return async (signal) => {
    const last = cached?.events.at(-1);
    const since = last && Date.parse(last.at) - REFETCH_OVERLAP_MS;
    const { begins, events } = await api.history(
      since === undefined ? undefined : new Date(since),
      signal,
    );
    const isKept = (at: number): boolean => at < (since ?? 0) && at >= Date.parse(begins);
    const retained = cached?.events.filter((event) => isKept(Date.parse(event.at))) ?? [];
    cached = { begins, events: [...retained, ...events] };
    return cached;
  };
}

/** Selects a time in the log, or clears the selection. */
export function selectTime(at: Date | undefined): void {
  setParameters({ at: at && formatTimeParameter(at), section: undefined });
}

export function Log({ at }: { at: Date | undefined }): VNode {
  const { value, error } = useData(log);
  const all = useMemo(() => timelineEntries(value?.events ?? []), [value, hostNames.value]);
  return (
    <Panel
      id="log"
      title="Log"
      actions={at && <a href={pageUrl("health", [], { section: "log" })}>Show all</a>}
    >
      <label class="when">
        What happened at{" "}
        <input
          class="field"
          type="time"
          value={at ? formatClock(at, at) : ""}
          onInput={(event) => selectTime(parseTimeParameter(event.currentTarget.value, new Date()))}
        />
      </label>
      {!value ? (
        <EmptyState
          kind={error ? "failed" : "loading"}
          message={error?.message ?? "The log is loading"}
        />
      ) : at ? (
        <LogWindow at={at} all={all} begins={new Date(value.begins)} />
      ) : (
        <FullLog all={all} begins={new Date(value.begins)} />
      )}
    </Panel>
  );
}

interface Props {
  all: readonly TimelineEntry[];
  /** The start of the retained history. */
  begins: Date;
}

function FullLog({ all, begins }: Props): VNode {
  const [limit, setLimit] = useState(PAGE_SIZE);
  return (
    <div class="entries">
      {all.length > 0 && <Timeline entries={all.slice(0, limit)} />}
      {all.length > limit ? (
        <button type="button" class="more" onClick={() => setLimit(limit + PAGE_SIZE)}>
          Earlier events
        </button>
      ) : (
        <p class="second">
          {all.length === 0 && "Nothing has happened. "}The log begins at {formatClock(begins)}.
        </p>
      )}
    </div>
  );
}

/** The events around a time, with links to earlier and later ones. */
function LogWindow({ at, all, begins }: Props & { at: Date }): VNode {
  const [from, end] = [at.getTime() - CONTEXT_MS, at.getTime() + CONTEXT_MS + MINUTE_MS];
  const inWindow = all.filter((entry) => entry.at.getTime() >= from && entry.at.getTime() < end);
  const later = all.findLast((entry) => entry.at.getTime() >= end);
  const earlier = all.find((entry) => entry.at.getTime() < from);
  const [first, last] = [new Date(from), new Date(end - MINUTE_MS)].map((date) =>
    formatClock(date, date),
  );
  const day = at.toDateString() === new Date().toDateString() ? "" : ` on ${at.toDateString()}`;
  const link = (entry: TimelineEntry, label: string): VNode => (
    <a class="more" href={pageUrl("health", [], { at: formatTimeParameter(entry.at) })}>
      {label}: {formatClock(entry.at)}
    </a>
  );
  return (
    <div class="entries">
      {later && link(later, "Later")}
      {inWindow.length > 0 ? (
        <>
          <p class="second">
            From {first} to {last}
            {day}
          </p>
          <Timeline entries={inWindow} />
        </>
      ) : (
        <p class="second" role="status">
          {end <= begins.getTime()
            ? `The log begins at ${formatClock(begins)}, after this time.`
            : `Nothing happened from ${first ?? ""} to ${last ?? ""}${day}.`}
        </p>
      )}
      {earlier && link(earlier, "Earlier")}
    </div>
  );
}

// What the agent saw, the newest first: all of it, or what happened around a time.

import type { VNode } from "preact";
import { useMemo, useState } from "preact/hooks";
import type { History } from "../../answers";
import { api } from "../../api";
import { Empty } from "../../components/empty";
import { Panel } from "../../components/panel";
import { Timeline } from "../../components/timeline";
import { Source, useData } from "../../data";
import { hostNames } from "../../fleet/names";
import { entries, type Entry } from "../../fleet/words";
import { change, to } from "../../router";
import { clock } from "../../units";
import { timeOf, written } from "./when";

const MINUTE_MS = 60_000;
/** Events at most this long before or after the chosen minute are shown. */
const AROUND_MS = 5 * MINUTE_MS;
/** A restart takes the place of events in the two minutes before it; one more for rounding. */
const REVISED_MS = 3 * MINUTE_MS;
/** Entries that are shown at first. */
const SHOWN = 60;

/** The whole log. An event costs a request for the last minutes only. */
export const log = new Source(loader(), { atOnce: ["history"] });

function loader(): (stop: AbortSignal) => Promise<History> {
  let known: History | undefined;
  return async (stop) => {
    const last = known?.events.at(-1);
    const since = last && Date.parse(last.at) - REVISED_MS;
    const { begins, events } = await api.history(
      since === undefined ? undefined : new Date(since),
      stop,
    );
    const isKept = (at: number): boolean => at < (since ?? 0) && at >= Date.parse(begins);
    const before = known?.events.filter((it) => isKept(Date.parse(it.at))) ?? [];
    known = { begins, events: [...before, ...events] };
    return known;
  };
}

/** Shows what happened at a time, or the whole log. */
export function choose(at: Date | undefined): void {
  change({ at: at && written(at), section: undefined });
}

export function Log({ at }: { at: Date | undefined }): VNode {
  const { value, error } = useData(log);
  const all = useMemo(() => entries(value?.events ?? []), [value, hostNames.value]);
  return (
    <Panel
      id="log"
      title="Log"
      actions={at && <a href={to("health", [], { section: "log" })}>Show all</a>}
    >
      <label class="when">
        What happened at{" "}
        <input
          class="field"
          type="time"
          value={at ? clock(at, at) : ""}
          onInput={(event) => choose(timeOf(event.currentTarget.value, new Date()))}
        />
      </label>
      {!value ? (
        <Empty kind={error ? "failed" : "loading"} says={error?.message ?? "The log is loading"} />
      ) : at ? (
        <Around at={at} all={all} begins={new Date(value.begins)} />
      ) : (
        <All all={all} begins={new Date(value.begins)} />
      )}
    </Panel>
  );
}

interface Props {
  all: readonly Entry[];
  /** Nothing older is known. */
  begins: Date;
}

function All({ all, begins }: Props): VNode {
  const [most, setMost] = useState(SHOWN);
  return (
    <div class="entries">
      {all.length > 0 && <Timeline entries={all.slice(0, most)} />}
      {all.length > most ? (
        <button type="button" class="more" onClick={() => setMost(most + SHOWN)}>
          Earlier events
        </button>
      ) : (
        <p class="second">
          {all.length === 0 && "Nothing has happened. "}The log begins at {clock(begins)}.
        </p>
      )}
    </div>
  );
}

/** What happened around a time, and links to what was before and after. */
function Around({ at, all, begins }: Props & { at: Date }): VNode {
  const [from, end] = [at.getTime() - AROUND_MS, at.getTime() + AROUND_MS + MINUTE_MS];
  const found = all.filter((it) => it.at.getTime() >= from && it.at.getTime() < end);
  const later = all.findLast((it) => it.at.getTime() >= end);
  const earlier = all.find((it) => it.at.getTime() < from);
  const [first, last] = [new Date(from), new Date(end - MINUTE_MS)].map((it) => clock(it, it));
  const day = at.toDateString() === new Date().toDateString() ? "" : ` on ${at.toDateString()}`;
  const link = (entry: Entry, says: string): VNode => (
    <a class="more" href={to("health", [], { at: written(entry.at) })}>
      {says}: {clock(entry.at)}
    </a>
  );
  return (
    <div class="entries">
      {later && link(later, "Later")}
      {found.length > 0 ? (
        <>
          <p class="second">
            From {first} to {last}
            {day}
          </p>
          <Timeline entries={found} />
        </>
      ) : (
        <p class="second" role="status">
          {end <= begins.getTime()
            ? `The log begins at ${clock(begins)}, after this time.`
            : `Nothing happened from ${first ?? ""} to ${last ?? ""}${day}.`}
        </p>
      )}
      {earlier && link(earlier, "Earlier")}
    </div>
  );
}

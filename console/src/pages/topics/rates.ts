// Message rates per topic. The agent exposes only counters, so the history starts at page load.

import type { Topic } from "../../api-types";
import type { Samples } from "../../components/sparkline";

/** Seconds that one value covers. */
export const INTERVAL_S = 5;
/** Number of values of each topic: ten minutes. */
const SLOTS_MAX = 120;
/** Fixed chart windows, so that the axis rarely changes. */
const SPANS_S = [60, 120, 300, INTERVAL_S * SLOTS_MAX];

/** One topic's history. Times are in seconds. */
interface RateSeries {
  begins: number;
  /** The time and value of the last counter reading. */
  at: number;
  total: number;
  /** The slot of the first sum: slot 1 begins `EVERY_S` after 1970. */
  first: number;
  /** Messages in each slot. */
  sums: number[];
}

const slotOf = (seconds: number): number => Math.floor(seconds / INTERVAL_S);

/** Spreads the messages between two counts evenly over the time between them. */
function advance(
  { begins, at: from, total: previousTotal, first, sums }: RateSeries,
  total: number,
  at: number,
): RateSeries {
  const last = slotOf(at);
  const rate = (total - previousTotal) / (at - from);
  const all = [...sums];
  for (let slot = Math.max(slotOf(from), last - SLOTS_MAX); slot <= last; slot++) {
    const seconds = Math.min(at, (slot + 1) * INTERVAL_S) - Math.max(from, slot * INTERVAL_S);
    all[slot - first] = (all[slot - first] ?? 0) + rate * seconds;
  }
  // One more, since the last slot is not over yet.
  const retained = all.slice(-SLOTS_MAX - 1);
  return { begins, at, total, first: last + 1 - retained.length, sums: retained };
}

function samplesOf({ begins, at, first, sums }: RateSeries): Samples {
  const values = sums.map((sum, index) => {
    const begin = (first + index) * INTERVAL_S;
    return sum / (Math.min(at, begin + INTERVAL_S) - Math.max(begins, begin));
  });
  // Omit the incomplete last slot, whose value would change, unless it is the only one.
  const count = Math.max(1, values.length - 1);
  return {
    // Values are plotted at the end of their slots. The first is repeated to form a line.
    values: [...values.slice(0, 1), ...values.slice(0, count)],
    every: INTERVAL_S,
    ends: new Date(1000 * INTERVAL_S * (first + count)),
  };
}

export class RateTracker {
  private series = new Map<string, RateSeries>();

  /** Records a response's counters, and drops topics that are no longer listed. */
  record(topics: readonly Topic[], time: Date): void {
    const at = time.getTime() / 1000;
    this.series = new Map(
      topics.map((topic) => {
        const total = topic.messages_published + topic.messages_delivered;
        const previous = this.series.get(topic.topic);
        // A restarted agent counts from 0.
        const isContinuation = previous && previous.at < at && previous.total <= total;
        return [
          topic.topic,
          isContinuation
            ? advance(previous, total, at)
            : { begins: at, at, total, first: slotOf(at), sums: [] },
        ];
      }),
    );
  }

  /** A topic's history; undefined until there are two readings. */
  historyOf(topic: string): Samples | undefined {
    const series = this.series.get(topic);
    return series?.sums.length ? samplesOf(series) : undefined;
  }
}

/** The seconds that the samples cover, and those that a chart of them shows. */
export function spanOf({ values, every }: Samples): { covered: number; visible: number } {
  const covered = (values.length - 1) * every;
  return { covered, visible: SPANS_S.find((value) => value >= covered) ?? INTERVAL_S * SLOTS_MAX };
}

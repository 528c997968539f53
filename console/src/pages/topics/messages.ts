// A topic's live message stream.

import { signal } from "@preact/signals";
import type { Attributes, Message, TopicUpdate } from "../../api-types";
import { subscribe } from "../../live";

/** Older lines are dropped. */
const LINES_MAX = 500;
/** So are those beyond this many characters in all, since one message may have millions. */
const CHARACTERS_MAX = 1 << 24;
/** Maximum number of publishers tracked. */
const SENDERS_MAX = 1000;
/** Updates are batched at this interval, since there may be thousands per second. */
const FLUSH_MS = 100;
/** Older losses are only counted. */
const LOSSES_MAX = 5;

export interface Line {
  id: number;
  /** When the page received it. */
  at: Date;
  /** Absent if the line reports missed messages. */
  message?: {
    from: string;
    topic: string | null;
    publishedAt: Date | undefined;
    text: string;
    /** Whether the text is the message's bytes in hex. */
    isHex: boolean;
    headers: Attributes;
  };
  /** Why messages are missing. */
  notice?: string;
}

function lineOf({ from, topic, time, text, hex = "", headers }: Message): Omit<Line, "id" | "at"> {
  return {
    message: {
      from,
      topic,
      publishedAt: typeof time === "string" ? new Date(time) : undefined,
      headers,
      text: text ?? hex,
      isHex: text === undefined,
    },
  };
}

/** The newest lines that fit. */
function withinLimits(lines: readonly Line[]): Line[] {
  let characters = 0;
  return lines
    .slice(0, LINES_MAX)
    .filter((line) => (characters += line.message?.text.length ?? 0) <= CHARACTERS_MAX);
}

/** The gaps in a stream. They stay on the page when their lines have scrolled away. */
export interface Losses {
  count: number;
  /** The newest first. */
  latest: readonly { at: Date; amount: string }[];
}
const NO_LOSSES: Losses = { count: 0, latest: [] };

/** Subscribes to a topic or pattern until closed. */
export class MessageStream {
  /** The newest first. */
  readonly lines = signal<readonly Line[]>([]);
  /** Message counts by publisher id. */
  readonly senders = signal<ReadonlyMap<string, number>>(new Map());
  readonly losses = signal(NO_LOSSES);
  /** When the agent accepted the subscription. */
  readonly since = signal<Date | undefined>(undefined);
  /** Why the agent rejected the last condition. The previous subscription stays open. */
  readonly error = signal<string | undefined>(undefined);

  private lastId = 0;
  /** Updates not yet flushed to the signals. */
  private pending: Line[] = [];
  private senderCounts = new Map<string, number>();
  private flushTimer: ReturnType<typeof setTimeout> | undefined;
  /** Ends the subscription whose messages are shown. */
  private endShown: (() => void) | undefined;
  /** Ends a subscription that the agent has not accepted yet. */
  private endRequested: (() => void) | undefined;

  constructor(private readonly topic: string) {}

  /** Shows only messages whose headers fulfil the condition; all if it is empty. */
  subscribe(where: string): void {
    this.endRequested?.();
    const end = subscribe(this.topic, where, {
      onUpdate: (update) => {
        if (this.endRequested === end) this.showRequested();
        this.onUpdate(update);
      },
      onRefusal: (reason) => (this.error.value = reason),
    });
    this.endRequested = end;
  }

  close(): void {
    this.endShown?.();
    this.endRequested?.();
    clearTimeout(this.flushTimer);
  }

  private showRequested(): void {
    this.endShown?.();
    [this.endShown, this.endRequested] = [this.endRequested, undefined];
    this.pending = [];
    this.senderCounts.clear();
    this.error.value = undefined;
    this.since.value = new Date();
    this.lines.value = [];
    this.senders.value = new Map();
    this.losses.value = NO_LOSSES;
  }

  private onUpdate({ message, missed }: TopicUpdate): void {
    if (missed) {
      const { count, latest } = this.losses.value;
      const all = [{ at: new Date(), amount: missed }, ...latest];
      this.losses.value = { count: count + 1, latest: all.slice(0, LOSSES_MAX) };
      this.add({ notice: `${missed} missed` });
    }
    if (!message) return;
    const count = this.senderCounts.get(message.from);
    if (count !== undefined || this.senderCounts.size < SENDERS_MAX)
      this.senderCounts.set(message.from, (count ?? 0) + 1);
    this.add(lineOf(message));
  }

  private add(line: Omit<Line, "id" | "at">): void {
    this.pending.push({ id: ++this.lastId, at: new Date(), ...line });
    // Timers may be throttled to once a minute while the page is hidden.
    if (this.pending.length >= 2 * LINES_MAX)
      this.pending = withinLimits(this.pending.reverse()).reverse();
    this.flushTimer ??= setTimeout(() => {
      this.flushTimer = undefined;
      this.lines.value = withinLimits([...this.pending.reverse(), ...this.lines.value]);
      this.pending = [];
      this.senders.value = new Map(this.senderCounts);
    }, FLUSH_MS);
  }
}

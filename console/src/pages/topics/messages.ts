// A topic's live message stream.

import { signal } from "@preact/signals";
import type { Attributes, Message } from "../../api-types";
import { messageStreamUrl } from "../../api";

/** Older lines are dropped. */
const LINES_MAX = 500;
/** Messages are truncated to this many characters. */
const TEXT_MAX = 4000;
/** Maximum number of publishers tracked. */
const SENDERS_MAX = 1000;
/** Updates are batched at this interval, since there may be thousands per second. */
const FLUSH_MS = 100;
const RETRY_MS = 2000;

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
    /** Whether the text is the beginning of the message's bytes in hex. */
    isHex: boolean;
    /** The number of characters that are left out. */
    omitted: number;
    headers: Attributes;
  };
  /** Why messages are missing. */
  notice?: string;
}

function lineOf({ from, topic, time, text, hex = "", headers }: Message): Omit<Line, "id" | "at"> {
  const payload = text ?? hex;
  return {
    message: {
      from,
      topic,
      publishedAt: typeof time === "string" ? new Date(time) : undefined,
      headers,
      text: payload.slice(0, TEXT_MAX),
      isHex: text === undefined,
      omitted: Math.max(0, payload.length - TEXT_MAX),
    },
  };
}

/** Fetches the reason why a stream was rejected, which EventSource does not expose. */
async function fetchStreamError(url: string): Promise<string | undefined> {
  const controller = new AbortController();
  try {
    const response = await fetch(url, { signal: controller.signal });
    if (response.ok || response.status === 502) return undefined;
    const { detail } = (await response.json()) as { detail?: string };
    return detail ?? response.statusText;
  } catch {
    // The agent is unreachable, which a global banner reports.
    return undefined;
  } finally {
    controller.abort();
  }
}

/** Subscribes to a topic or pattern until closed. */
export class MessageStream {
  /** The newest first. */
  readonly lines = signal<readonly Line[]>([]);
  /** Message counts by publisher id. */
  readonly senders = signal<ReadonlyMap<string, number>>(new Map());
  /** When the stream connected; undefined while disconnected. */
  readonly since = signal<Date | undefined>(undefined);
  /** Why the agent rejected the last condition. The previous stream stays open. */
  readonly error = signal<string | undefined>(undefined);

  private lastId = 0;
  /** Updates not yet flushed to the signals. */
  private pending: Line[] = [];
  private senderCounts = new Map<string, number>();
  private flushTimer: ReturnType<typeof setTimeout> | undefined;
  private retryTimer: ReturnType<typeof setTimeout> | undefined;
  private stream: EventSource | undefined;
  /** A stream that the agent has not accepted yet. */
  private connecting: EventSource | undefined;
  private attempts = 0;
  private isClosed = false;

  constructor(private readonly topic: string) {}

  /** Shows only messages whose headers fulfil the condition; all if it is empty. */
  subscribe(where: string): void {
    this.open(where, true);
  }

  close(): void {
    this.isClosed = true;
    this.stream?.close();
    this.connecting?.close();
    clearTimeout(this.retryTimer);
    clearTimeout(this.flushTimer);
  }

  /** Starts a new subscription, or resumes after a disconnect. */
  private open(where: string, isNew: boolean): void {
    this.attempts++;
    this.connecting?.close();
    clearTimeout(this.retryTimer);
    // Request retained messages only once, or a reconnect would repeat them.
    const url = messageStreamUrl(this.topic, { where, buffered: isNew });
    const stream = (this.connecting = new EventSource(url));
    stream.onopen = () => {
      this.stream?.close();
      this.stream = stream;
      this.connecting = undefined;
      this.error.value = undefined;
      this.since.value = new Date();
      if (!isNew) return;
      this.pending = [];
      this.senderCounts.clear();
      this.lines.value = [];
      this.senders.value = new Map();
    };
    stream.onmessage = ({ data }: MessageEvent<string>) => {
      const message = JSON.parse(data) as Message;
      const count = this.senderCounts.get(message.from);
      if (count !== undefined || this.senderCounts.size < SENDERS_MAX)
        this.senderCounts.set(message.from, (count ?? 0) + 1);
      this.add(lineOf(message));
    };
    stream.addEventListener("missed", ({ data }: MessageEvent<string>) =>
      this.add({ notice: `${data} missed` }),
    );
    // Prevent the automatic reconnect, which would repeat the retained messages.
    stream.onerror = () => {
      stream.close();
      if (stream === this.stream) {
        this.stream = undefined;
        this.since.value = undefined;
        this.add({ notice: "The connection broke: messages may be missing" });
        if (!this.connecting) void this.retry(where, false, url);
      } else if (stream === this.connecting) void this.retry(where, isNew, url);
    };
  }

  /** Reconnects, unless the agent rejects the request. */
  private async retry(where: string, isNew: boolean, url: string): Promise<void> {
    const { attempts } = this;
    const reason = await fetchStreamError(url);
    // The condition may have changed in the meantime.
    if (this.isClosed || this.attempts !== attempts) return;
    this.connecting = undefined;
    if (reason !== undefined) this.error.value = reason;
    else this.retryTimer = setTimeout(() => this.open(where, isNew), RETRY_MS);
  }

  private add(line: Omit<Line, "id" | "at">): void {
    this.pending.push({ id: ++this.lastId, at: new Date(), ...line });
    // Timers may be throttled to once a minute while the page is hidden.
    if (this.pending.length >= 2 * LINES_MAX) this.pending.splice(0, LINES_MAX);
    this.flushTimer ??= setTimeout(() => {
      this.flushTimer = undefined;
      this.lines.value = [...this.pending.reverse(), ...this.lines.value].slice(0, LINES_MAX);
      this.pending = [];
      this.senders.value = new Map(this.senderCounts);
    }, FLUSH_MS);
  }
}

// Data fetching with automatic refresh. Stale data is kept while reloading and after an error.

import { signal } from "@preact/signals";
import { useEffect, useMemo } from "preact/hooks";
import { UnreachableError } from "./api";
import { type EventType, on } from "./live";

export interface Data<T> {
  /** The last successful response. */
  value?: T;
  /** The last request's error. Unset if the agent is unreachable, which a global banner reports. */
  error?: Error;
  /** When `value` was received. */
  updatedAt?: Date;
}

/** When to refetch. Data is always refetched after a reconnect. */
export interface RefreshPolicy {
  /** The polling interval. */
  intervalMs?: number;
  /** Rare events that trigger a refetch almost immediately. */
  urgentEvents?: EventType[];
  /** Possibly frequent events that trigger a throttled refetch. */
  events?: EventType[];
  /** The minimum delay between a response and a refetch triggered by `events`. */
  throttleMs?: number;
}

const DEFAULT_THROTTLE_MS = 1000;
/** Coalesces bursts, such as many machines failing together. */
const URGENT_THROTTLE_MS = 250;

/** A shared data source. It refreshes only while it has subscribers and the page is visible. */
export class Source<T> {
  readonly data = signal<Data<T>>({});
  private subscribers = 0;
  private cleanups: (() => void)[] = [];
  private request: AbortController | undefined;
  /** The number of events received while a request was in flight. */
  private missed = 0;
  private timer: ReturnType<typeof setTimeout> | undefined;
  /** When the next request is scheduled. */
  private due = Infinity;

  constructor(
    private readonly load: (signal: AbortSignal) => Promise<T>,
    private readonly policy: RefreshPolicy = {},
  ) {}

  /** Keeps the data fresh until the returned function is called. */
  subscribe(): () => void {
    if (this.subscribers++ === 0) this.start();
    return () => {
      if (--this.subscribers === 0) this.stop();
    };
  }

  /** Fetches the data, unless a request is already in flight. */
  async prefetch(): Promise<void> {
    if (!this.request) await this.reload();
  }

  /** Refetches now, aborting any request in flight. */
  async reload(): Promise<void> {
    this.request?.abort();
    const request = (this.request = new AbortController());
    const isAborted = (): boolean => request.signal.aborted;
    const { missed } = this;
    this.cancelTimer();
    try {
      const value = await this.load(request.signal);
      if (isAborted()) return;
      this.data.value = { value, updatedAt: new Date() };
    } catch (error) {
      if (isAborted()) return;
      const { error: previousError, ...old } = this.data.value;
      this.data.value = error instanceof UnreachableError ? old : { ...old, error: asError(error) };
    }
    this.request = undefined;
    if (this.subscribers)
      this.schedule(this.missed > missed ? this.throttleMs : (this.policy.intervalMs ?? Infinity));
  }

  private get throttleMs(): number {
    return this.policy.throttleMs ?? DEFAULT_THROTTLE_MS;
  }

  private start(): void {
    const invalidate = (throttleMs: number): void => {
      if (this.request) this.missed++;
      else
        this.schedule(
          Math.max(0, (this.data.value.updatedAt?.getTime() ?? 0) + throttleMs - Date.now()),
        );
    };
    const handleVisibilityChange = (): void => {
      if (!document.hidden && this.due <= Date.now()) void this.reload();
    };
    document.addEventListener("visibilitychange", handleVisibilityChange);
    this.cleanups = [
      ...(this.policy.events ?? []).map((type) => on(type, () => invalidate(this.throttleMs))),
      ...(this.policy.urgentEvents ?? []).map((type) =>
        on(type, () => invalidate(URGENT_THROTTLE_MS)),
      ),
      on("back", () => void this.reload()),
      () => document.removeEventListener("visibilitychange", handleVisibilityChange),
    ];
    const isFresh = Date.now() - (this.data.value.updatedAt?.getTime() ?? 0) < DEFAULT_THROTTLE_MS;
    if (isFresh) this.schedule(this.policy.intervalMs ?? Infinity);
    else void this.prefetch();
  }

  private stop(): void {
    this.cleanups.forEach((cleanup) => cleanup());
    this.request?.abort();
    this.request = undefined;
    this.cancelTimer();
  }

  private cancelTimer(): void {
    clearTimeout(this.timer);
    this.due = Infinity;
  }

  /** Schedules the next request, unless an earlier one is scheduled. */
  private schedule(delayMs: number): void {
    const due = Date.now() + delayMs;
    if (due >= this.due) return;
    clearTimeout(this.timer);
    this.due = due;
    this.timer = setTimeout(() => {
      // A hidden page sends no requests. It refetches when it becomes visible.
      if (!document.hidden) void this.reload();
    }, delayMs);
  }
}

function asError(error: unknown): Error {
  return error instanceof Error ? error : new Error(String(error));
}

/** Subscribes a component to a shared source. */
export function useData<T>(source: Source<T>): Data<T> {
  useEffect(() => source.subscribe(), [source]);
  return source.data.value;
}

/** Fetches data for one component, and refetches when `deps` change. */
export function useQuery<T>(
  load: (signal: AbortSignal) => Promise<T>,
  deps: unknown[],
  policy?: RefreshPolicy,
): Data<T> {
  // `deps` are the dependencies of `load`.
  const source = useMemo(() => new Source(load, policy), deps);
  return useData(source);
}

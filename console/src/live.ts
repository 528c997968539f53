// The agent's event stream and the connection state.

import { signal } from "@preact/signals";
import type { HistoryEvent } from "./api-types";
import { apiUrl, api, reachability } from "./api";

export type Connection = { status: "new" } | { status: "live" } | { status: "lost"; since: Date };

/** The connection state. While it is lost, pages show the data as of `since`. */
export const connection = signal<Connection>({ status: "new" });

/** `table`: rows changed. `history`: a new log event. `back`: the agent is reachable again. */
export type EventType = "table" | "history" | "back";
type Listener = (event?: HistoryEvent) => void;
const listeners: Record<EventType, Set<Listener>> = {
  table: new Set(),
  history: new Set(),
  back: new Set(),
};

/** Subscribes to an event type. Returns a function that unsubscribes. */
export function on(type: EventType, listener: Listener): () => void {
  listeners[type].add(listener);
  return () => void listeners[type].delete(listener);
}

function emit(type: EventType, event?: HistoryEvent): void {
  for (const listener of [...listeners[type]]) listener(event);
}

/** The delay before reconnecting. */
const RETRY_MS = 2000;
let stream: EventSource | undefined;
let retryTimer: ReturnType<typeof setTimeout> | undefined;
let lastResponseAt = new Date();

/** Connects to the agent, and stays connected. */
export function start(): void {
  reachability.report = (isReachable) => {
    if (isReachable) markConnected();
    else markDisconnected();
  };
  connect();
}

function connect(): void {
  stream?.close();
  stream = new EventSource(apiUrl("v1/events"));
  stream.addEventListener("open", markConnected);
  stream.addEventListener("table", () => emit("table"));
  stream.addEventListener("history", (event: MessageEvent<string>) => {
    emit("history", JSON.parse(event.data) as HistoryEvent);
  });
  // A proxy may close the stream while the agent is up, so probe the agent with a request.
  stream.addEventListener(
    "error",
    () =>
      void api
        .agent()
        .catch(() => undefined)
        .then(scheduleRetry),
  );
}

function markConnected(): void {
  lastResponseAt = new Date();
  const previous = connection.value.status;
  if (previous === "live") return;
  connection.value = { status: "live" };
  if (previous === "lost") emit("back");
}

function markDisconnected(): void {
  if (connection.value.status !== "lost")
    connection.value = { status: "lost", since: lastResponseAt };
  scheduleRetry();
}

/** Browsers reconnect automatically, but not after an error response. */
function scheduleRetry(): void {
  retryTimer ??= setTimeout(() => {
    retryTimer = undefined;
    if (stream?.readyState !== EventSource.OPEN) connect();
    else if (connection.value.status === "lost") void api.agent().catch(() => undefined);
  }, RETRY_MS);
}

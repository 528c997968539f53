// This tab's share of the agent's events, its subscriptions to topics, and the connection state.

import { signal } from "@preact/signals";
import type { HistoryEvent, TopicUpdate } from "./api-types";
import { ApiError, apiUrl, api, reachability, scheduler } from "./api";
import {
  Hub,
  RETRY_MS,
  WORKER_NAME,
  randomName,
  subscriptionName,
  type ToHub,
  type ToTab,
} from "./hub";
import type { Outcome, Read } from "./turns";
import { parseResponse } from "./values";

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

const tab = randomName();
let hub: MessagePort | undefined;
const tellHub = (message: ToHub): void => hub?.postMessage(message);
/** The name of the browser's stream, while it is open. */
const stream = signal<string | undefined>(undefined);
const subscriptions = new Map<string, (update: TopicUpdate) => void>();
interface PendingRead {
  read: Read;
  onTurn: () => void;
  onOutcome: (outcome: Outcome) => void;
}
const pendingReads = new Map<string, PendingRead>();
let lastSerial = 0;
let probeTimer: ReturnType<typeof setTimeout> | undefined;
let lastResponseAt = new Date();

/** Connects to the agent, and stays connected. */
export function start(): void {
  reachability.report = (isReachable) => {
    if (isReachable) markConnected();
    else markDisconnected();
  };
  scheduler.run = runInTurn;
  addEventListener("pagehide", () => tellHub({ type: "leave", tab }));
  // A page from the browser's cache has left the hub.
  addEventListener("pageshow", ({ persisted }) => persisted && location.reload());
  // Only secure origins have locks.
  if (!isSecureContext) {
    findHub(false);
    return;
  }
  void navigator.locks.request(tab, () => {
    findHub(true);
    return new Promise(() => undefined);
  });
}

/** Joins the browser's hub or, where a shared worker cannot run, one of this tab's own. */
function findHub(holdsLock: boolean): void {
  const join = (port: MessagePort): void => {
    hub = port;
    port.onmessage = ({ data }: MessageEvent<ToTab>) => onHubMessage(data);
    tellHub({ type: "join", tab, holdsLock });
    for (const [id, { read }] of pendingReads) tellHub({ type: "ask", id, read });
  };
  const joinOwn = (): void => {
    const { port1, port2 } = new MessageChannel();
    new Hub(apiUrl("v1/events")).accept(port1);
    join(port2);
  };
  try {
    const worker = new SharedWorker(apiUrl("console-worker.js"), { name: WORKER_NAME });
    worker.onerror = joinOwn;
    join(worker.port);
  } catch {
    joinOwn();
  }
}

function onHubMessage(message: ToTab): void {
  switch (message.type) {
    case "stream":
      stream.value = message.name;
      // A proxy may close the stream while the agent is up.
      if (message.name === undefined) probe();
      else markConnected();
      break;
    case "turn":
      pendingReads.get(message.id)?.onTurn();
      break;
    case "outcome":
      pendingReads.get(message.id)?.onOutcome(message.outcome);
      break;
    case "table":
      emit("table");
      break;
    case "history":
      emit("history", parseResponse(message.data) as HistoryEvent);
      break;
    case "topic": {
      const update = parseResponse(message.data) as TopicUpdate;
      const listener = subscriptions.get(update.subscription);
      if (listener) listener(update);
      else tellHub({ type: "unsubscribe", subscription: update.subscription });
    }
  }
}

/** Sends a request when the hub gives it a turn, unless another tab's response serves it. */
function runInTurn(
  read: Read,
  send: () => Promise<Outcome>,
  abortSignal?: AbortSignal,
): Promise<Outcome> {
  const id = subscriptionName(tab, ++lastSerial);
  return new Promise((resolve) => {
    const settle = (outcome: Outcome): void => {
      pendingReads.delete(id);
      abortSignal?.removeEventListener("abort", onAbort);
      resolve(outcome);
    };
    const onAbort = (): void => {
      tellHub({ type: "cancel", id });
      settle("failure");
    };
    const onTurn = (): void =>
      void send().then((outcome) => {
        // A failure may be this tab's own, as when it unloads, so other tabs try for themselves.
        tellHub(outcome === "failure" ? { type: "cancel", id } : { type: "finish", id, outcome });
        settle(outcome);
      });
    abortSignal?.addEventListener("abort", onAbort);
    pendingReads.set(id, { read, onTurn, onOutcome: settle });
    tellHub({ type: "ask", id, read });
  });
}

interface Subscriber {
  /** The first call says that the agent has accepted the subscription. */
  onUpdate: (update: TopicUpdate) => void;
  onRefusal: (reason: string) => void;
}

/** Statuses of requests that would be refused again. */
const REFUSALS: ReadonlySet<number> = new Set([400, 403, 429]);

/**
 * Subscribes to a topic or a pattern, beginning with its retained messages. After a break it
 * resumes behind its last message. Returns a function that unsubscribes.
 */
export function subscribe(topic: string, where: string, subscriber: Subscriber): () => void {
  const name = subscriptionName(tab, ++lastSerial);
  let after: string | undefined;
  subscriptions.set(name, (update) => {
    after = update.id;
    subscriber.onUpdate(update);
  });
  const addTo = async (target: string): Promise<void> => {
    const isWanted = (): boolean => subscriptions.has(name) && stream.peek() === target;
    if (!isWanted()) return;
    const from = after === undefined ? { buffered: true as const } : { after };
    try {
      await api.subscribe(target, name, { topic, where: where || undefined, ...from });
    } catch (error) {
      if (!(error instanceof ApiError && REFUSALS.has(error.status)))
        setTimeout(() => void addTo(target), RETRY_MS);
      else if (isWanted()) subscriber.onRefusal(error.message);
    }
  };
  const stop = stream.subscribe((target) => {
    if (target !== undefined) void addTo(target);
  });
  return () => {
    stop();
    subscriptions.delete(name);
    tellHub({ type: "unsubscribe", subscription: name });
  };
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
  probeTimer ??= setTimeout(() => {
    probeTimer = undefined;
    if (connection.value.status === "lost") probe();
  }, RETRY_MS);
}

/** Sends a request, whose outcome updates the connection state. */
function probe(): void {
  api.agent().catch(() => undefined);
}

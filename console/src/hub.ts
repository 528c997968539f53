// The browser's one stream of events, and its distribution to the tabs.
//
// A browser opens six connections to the agent for all its tabs together, so the tabs share a
// stream, which a shared worker holds. They add their topics to it themselves, under names that
// begin with their own. The hub ends the subscriptions of a tab that is gone.
// It also gives the tabs their turns for slow requests.

import type { TopicUpdate } from "./api-types";
import { type Outcome, type Read, type TurnEvent, Turns } from "./turns";

/** Tabs of another release may still be open: change this name with the messages below. */
export const WORKER_NAME = "events-2";

export type ToTab =
  /** The name of the stream; undefined while it is broken. */
  | { type: "stream"; name: string | undefined }
  | { type: "table" | "history" | "topic"; data: string }
  | TurnEvent;

export type ToHub =
  /** A tab that `holdsLock` has a Web Lock of its name for as long as it lives. */
  | { type: "join"; tab: string; holdsLock: boolean }
  | { type: "leave"; tab: string }
  | { type: "unsubscribe"; subscription: string }
  /** Requests are named like subscriptions. */
  | { type: "ask"; id: string; read: Read }
  | { type: "finish"; id: string; outcome: Outcome }
  | { type: "cancel"; id: string };

/** The delay before reconnecting. */
export const RETRY_MS = 2000;

export function randomName(): string {
  return crypto.getRandomValues(new BigUint64Array(2)).join("-");
}

export const subscriptionName = (tab: string, serial: number): string => `${tab}.${serial}`;
const tabOf = (subscription: string): string => subscription.split(".")[0] ?? "";

export class Hub {
  private readonly tabs = new Map<string, MessagePort>();
  /** The name of the stream, while it is open. */
  private stream: string | undefined;
  /** The subscriptions that the stream has carried. Each begins with an event. */
  private readonly subscriptions = new Map<string, "open" | "ended">();
  private readonly turns = new Turns((event) => this.send(tabOf(event.id), event));

  /** `url` is that of /v1/events. */
  constructor(private readonly url: string) {
    this.connect();
  }

  /** Serves the tab at the other end of a port. */
  accept(port: MessagePort): void {
    port.onmessage = ({ data }: MessageEvent<ToHub>) => {
      if (data.type === "join") this.join(data.tab, data.holdsLock, port);
      else if (data.type === "leave") this.leave(data.tab);
      else if (data.type === "ask") this.turns.ask(data.id, data.read);
      else if (data.type === "finish") this.turns.finish(data.id, data.outcome);
      else if (data.type === "cancel") this.turns.cancel((id) => id === data.id);
      else this.unsubscribe(data.subscription);
    };
  }

  private join(tab: string, holdsLock: boolean, port: MessagePort): void {
    this.tabs.set(tab, port);
    // A tab that crashes or is discarded says nothing, but loses its lock.
    if (holdsLock) void navigator.locks.request(tab, () => this.leave(tab));
    if (this.stream !== undefined) this.send(tab, { type: "stream", name: this.stream });
  }

  private leave(tab: string): void {
    this.tabs.delete(tab);
    this.turns.cancel((id) => tabOf(id) === tab);
    for (const name of this.subscriptions.keys()) if (tabOf(name) === tab) this.unsubscribe(name);
  }

  private unsubscribe(name: string): void {
    if (this.stream === undefined || this.subscriptions.get(name) !== "open") return;
    this.subscriptions.set(name, "ended");
    // If the agent does not get this, the subscription ends with the stream.
    fetch(`${this.url}/${this.stream}/${name}`, { method: "DELETE" }).catch(() => undefined);
  }

  private connect(): void {
    const name = randomName();
    const source = new EventSource(`${this.url}?stream=${name}`);
    source.onopen = () => this.setStream(name);
    // The browser's own reconnection gives up after an error response.
    source.onerror = () => {
      source.close();
      this.setStream(undefined);
      setTimeout(() => this.connect(), RETRY_MS);
    };
    for (const type of ["table", "history"] as const)
      source.addEventListener(type, ({ data }: MessageEvent<string>) =>
        this.broadcast({ type, data }),
      );
    source.addEventListener("topic", ({ data }: MessageEvent<string>) => this.onTopic(data));
  }

  private setStream(name: string | undefined): void {
    this.stream = name;
    this.subscriptions.clear();
    this.broadcast({ type: "stream", name });
  }

  private onTopic(data: string): void {
    const { subscription } = JSON.parse(data) as TopicUpdate;
    if (!this.subscriptions.has(subscription)) this.subscriptions.set(subscription, "open");
    const tab = tabOf(subscription);
    if (this.tabs.has(tab)) this.send(tab, { type: "topic", data });
    else this.unsubscribe(subscription);
  }

  private broadcast(message: ToTab): void {
    for (const tab of this.tabs.keys()) this.send(tab, message);
  }

  private send(tab: string, message: ToTab): void {
    this.tabs.get(tab)?.postMessage(message);
  }
}

// Topics of the simulated fleet: some machines publish all the time, and pages may publish, too.

import type { Attributes, Message, Topic } from "../src/api-types";
import type { Fleet } from "./fleet";

type Listener = (message: Message) => void;

/** Simulated publishers: topic, messages per second, and message generator. */
const SOURCES: readonly [
  string,
  number,
  (name: string, value: number) => { text: string; headers: Attributes },
][] = [
  [
    "metrics/load",
    8,
    (name, value) => ({ text: `${name} ${value.toFixed(1)}`, headers: { load: value } }),
  ],
  [
    "orders/eu",
    3,
    (name, value) => ({
      text: JSON.stringify({ shop: name, total: Math.round(9000 * value) / 100 }),
      headers: { total: Math.round(90 * value) },
    }),
  ],
  [
    "alarms",
    0.2,
    (name, value) => ({ text: `${name}: disk is ${Math.round(80 + value)} % full`, headers: {} }),
  ],
  ["deploy/web", 0.02, (name) => ({ text: `${name} runs 0.2.0`, headers: { version: "0.2.0" } })],
];
const RETAINED_MAX = 20;

export class Topics {
  private readonly stats = new Map<string, Topic>();
  private readonly listeners = new Map<string, Set<Listener>>();
  private readonly retained = new Map<string, Message[]>();

  constructor(private readonly fleet: Fleet) {
    for (const [name, rate] of SOURCES) this.topic(name, Math.round(rate * 3600));
    this.topic("&store");
    this.topic("1b06c8c64c1bdd28");
  }

  private topic(name: string, initialCount = 0): Topic {
    const existing = this.stats.get(name);
    if (existing) return existing;
    const created: Topic = {
      topic: name,
      subscribed: false,
      rating: 0,
      senders: 0,
      messages_published: 0,
      bytes_published: 0,
      messages_delivered: initialCount,
      bytes_delivered: 60 * initialCount,
      packets_received: initialCount,
      bytes_received: 140 * initialCount,
      packets_lost: 0,
    };
    this.stats.set(name, created);
    return created;
  }

  list(): Topic[] {
    return [...this.stats.values()]
      .map((topic) => {
        // Every simulated source has a local subscriber.
        const hasLocalSubscriber = SOURCES.some(([name]) => name === topic.topic);
        const subscribed = hasLocalSubscriber || (this.listeners.get(topic.topic)?.size ?? 0) > 0;
        return {
          ...topic,
          subscribed,
          rating: subscribed ? 1 : 0,
          senders: hasLocalSubscriber ? 3 : 0,
        };
      })
      .sort((a, b) => a.topic.localeCompare(b.topic));
  }

  /** Messages received per second. */
  get rate(): number {
    return (
      SOURCES.reduce((sum, [, rate]) => sum + rate, 0) * Math.max(1, this.fleet.hosts.size / 4)
    );
  }

  subscribe(topic: string, listener: Listener, isBuffered: boolean): () => void {
    if (isBuffered) this.retained.get(topic)?.forEach(listener);
    const all = this.listeners.get(topic) ?? new Set();
    this.listeners.set(topic, all.add(listener));
    return () => void all.delete(listener);
  }

  publish(topic: string, message: Omit<Message, "topic" | "for_all">, isOwn: boolean): void {
    const stats = this.topic(topic);
    const size = (message.text ?? message.hex ?? "").length;
    if (isOwn) {
      stats.messages_published++;
      stats.bytes_published += size;
    } else {
      stats.messages_delivered++;
      stats.bytes_delivered += size;
      stats.packets_received++;
      stats.bytes_received += size + 80;
    }
    const envelope: Message = { topic, time: new Date().toISOString(), for_all: false, ...message };
    this.retained.set(topic, [...(this.retained.get(topic) ?? []), envelope].slice(-RETAINED_MAX));
    this.listeners.get(topic)?.forEach((listener) => listener(envelope));
  }

  /** Publishes the messages that are due in this many seconds. */
  advance(seconds: number): void {
    const hosts = [...this.fleet.hosts.values()];
    for (const [topic, rate, write] of SOURCES) {
      for (let due = rate * seconds + Math.random(); due >= 1; due--) {
        const host = hosts[Math.floor(Math.random() * hosts.length)];
        if (host)
          this.publish(
            topic,
            { from: host.member, ...write(host.name, 10 * Math.random()) },
            false,
          );
      }
    }
  }
}

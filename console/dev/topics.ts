// Topics of the simulated fleet: some machines publish all the time, and pages may publish, too.

import type { Attributes, Message, Topic } from "../src/answers";
import type { Fleet } from "./fleet";

type Listener = (message: Message) => void;

/** Topics that machines publish on, with messages per second and a text. */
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
const KEPT = 20;

export class Topics {
  private readonly known = new Map<string, Topic>();
  private readonly listeners = new Map<string, Set<Listener>>();
  private readonly last = new Map<string, Message[]>();

  constructor(private readonly fleet: Fleet) {
    for (const [name, rate] of SOURCES) this.topic(name, Math.round(rate * 3600));
    this.topic("&store");
    this.topic("1b06c8c64c1bdd28");
  }

  private topic(name: string, before = 0): Topic {
    const found = this.known.get(name);
    if (found) return found;
    const made: Topic = {
      topic: name,
      subscribed: false,
      rating: 0,
      senders: 0,
      messages_published: 0,
      bytes_published: 0,
      messages_delivered: before,
      bytes_delivered: 60 * before,
      packets_received: before,
      bytes_received: 140 * before,
      packets_lost: 0,
    };
    this.known.set(name, made);
    return made;
  }

  list(): Topic[] {
    return [...this.known.values()]
      .map((it) => {
        // Programs on its machine take what other machines publish.
        const isTaken = SOURCES.some(([name]) => name === it.topic);
        const subscribed = isTaken || (this.listeners.get(it.topic)?.size ?? 0) > 0;
        return { ...it, subscribed, rating: subscribed ? 1 : 0, senders: isTaken ? 3 : 0 };
      })
      .sort((a, b) => a.topic.localeCompare(b.topic));
  }

  /** Messages per second that come here. */
  get rate(): number {
    return (
      SOURCES.reduce((sum, [, rate]) => sum + rate, 0) * Math.max(1, this.fleet.hosts.size / 4)
    );
  }

  listen(topic: string, listener: Listener, isBuffered: boolean): () => void {
    if (isBuffered) this.last.get(topic)?.forEach(listener);
    const all = this.listeners.get(topic) ?? new Set();
    this.listeners.set(topic, all.add(listener));
    return () => void all.delete(listener);
  }

  publish(topic: string, message: Omit<Message, "topic" | "for_all">, isOwn: boolean): void {
    const told = this.topic(topic);
    const size = (message.text ?? message.hex ?? "").length;
    if (isOwn) {
      told.messages_published++;
      told.bytes_published += size;
    } else {
      told.messages_delivered++;
      told.bytes_delivered += size;
      told.packets_received++;
      told.bytes_received += size + 80;
    }
    const whole: Message = { topic, for_all: false, ...message };
    this.last.set(topic, [...(this.last.get(topic) ?? []), whole].slice(-KEPT));
    this.listeners.get(topic)?.forEach((listener) => listener(whole));
  }

  /** Publishes what machines publish in this number of seconds. */
  pass(seconds: number): void {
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

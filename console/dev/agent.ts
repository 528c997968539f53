// A simulated agent: the paths of the API that the page uses, answered for a simulated fleet.

import type {
  Agent,
  Attributes,
  Charts,
  Experiment,
  Explained,
  Instance,
  Knobs,
  Member,
  OrderedGroup,
  Series,
  Service,
  Summary,
  ZoneAnswer,
} from "../src/answers";
import { Fleet } from "./fleet";
import { SqlError, condition, hosts, summary } from "./sql";
import { ITEM_STATUS, listBans, listItems } from "./items";
import { listMqttClients } from "./mqtt";
import { SimulatedStore } from "./store";
import { Topics } from "./topics";

export interface Request {
  method: string;
  path: string;
  query: URLSearchParams;
  headers: Record<string, string | undefined>;
  body: string;
}

/** The services that machines near the agent offer. One instance of the first one fails. */
const SERVICES = ["api", "web"];
/** A service that only the list for the whole fleet has. */
const REMOTE_SERVICE = "ledger";

/** An answer, or a stream of events: `open` sends until the function that it returns is called. */
export type Answer =
  | { status: number; json?: unknown; text?: string | Buffer }
  | { open: (send: (event: { kind?: string; data: string }) => void) => () => void };

export interface Settings {
  machines: number;
  /** Changes need this token. */
  token?: string | undefined;
  experiment?: boolean;
}

interface Installed {
  zone: string;
  name: string;
  sql: string;
  seconds?: number;
}

const CORE: Summary = {
  name: "core",
  zone: null,
  steps_per_row: 20,
  seconds_left: null,
  sql:
    "SELECT SUM(nmembers) AS nmembers, FIRST(3, contacts ORDER BY COALESCE(capped, 0)) AS contacts, "
    + "MAX(depth) + 1 AS depth FROM zone",
};
/** Functions whose values the simulated fleet has from the beginning. */
const GIVEN = new Set(["core", "fleet"]);
const problem = (status: number, detail: string): Answer => ({
  status,
  json: { status, title: "Problem", detail },
});
const EVERY_S = 10;

function addressOf({ contacts }: Attributes): string {
  const [first] = Array.isArray(contacts) ? contacts : [];
  return typeof first === "string" ? first : "";
}

const SAMPLES = 360;

export class SimulatedAgent {
  readonly fleet: Fleet;
  readonly topics: Topics;
  readonly store: SimulatedStore;
  /** The service all of whose instances fail. */
  failingService = "";
  private readonly summaries: Summary[] = [
    CORE,
    {
      name: "fleet",
      zone: "/",
      steps_per_row: 34,
      seconds_left: null,
      sql:
        "SELECT SUM(fleet_cpus) AS fleet_cpus, SUM(fleet_load) AS fleet_load, "
        + "SUM(fleet_memory) AS fleet_memory FROM zone",
    },
  ];
  private readonly listeners = new Set<(event: { kind: string; data: string }) => void>();
  private readonly charts: Record<Series, (number | null)[]>;
  private readonly stats: Record<string, number> = {};
  private knobs: Knobs = { sleepers: 0.25, asleep: 0.5, loss: 0.05 };
  private seconds = 0;

  constructor(private readonly settings: Settings) {
    this.fleet = new Fleet(settings.machines);
    this.topics = new Topics(this.fleet);
    this.store = new SimulatedStore(this.fleet);
    const passed = Math.min(
      SAMPLES,
      Math.floor((Date.now() - this.fleet.begins.getTime()) / 1000 / EVERY_S),
    );
    const wave = (middle: number, by: number): number[] => {
      let value = middle;
      return Array.from({ length: passed }, () => {
        value += 0.1 * (middle - value) + by * middle * (Math.random() - 0.5);
        return Math.max(0, value);
      });
    };
    const [load, memory] = this.means();
    this.charts = {
      messages_published: wave(this.topics.rate / 20, 0.3),
      messages_delivered: wave(this.topics.rate, 0.12),
      received_bytes: wave(42_000, 0.2),
      sent_bytes: wave(39_000, 0.2),
      packets_lost: wave(0, 0),
      repairs_sent: wave(1.5, 0.9),
      load: wave(load, 0.08),
      memory_used: wave(memory, 0.01),
    };
    this.fleet.onChange = (event) => {
      this.tell("table", "changed");
      if (event) this.tell("history", JSON.stringify(event));
    };
  }

  /** Lets a second pass. */
  tick(): void {
    this.fleet.tick();
    this.topics.pass(1);
    if (++this.seconds % EVERY_S) return;
    const [load, memory] = this.means();
    const now = {
      ...Object.fromEntries(
        Object.entries(this.charts).map(([name, values]) => {
          const last = values.at(-1) ?? 0;
          return [name, last * (0.95 + 0.1 * Math.random())];
        }),
      ),
      load,
      memory_used: memory,
    } as Record<Series, number>;
    for (const [name, values] of Object.entries(this.charts)) {
      values.push(now[name as Series]);
      if (values.length > SAMPLES) values.shift();
    }
  }

  /** Load and memory in use of the own region's machines. */
  private means(): [number, number] {
    const all = this.fleet.within(this.fleet.own.zone).map((it) => it.attributes);
    const mean = (of: (it: Attributes) => number): number =>
      all.reduce((sum, it) => sum + of(it), 0) / all.length;
    return [mean((it) => Number(it.load) / Number(it.cpus)), mean((it) => Number(it.memory_used))];
  }

  private tell(kind: string, data: string): void {
    this.listeners.forEach((send) => send({ kind, data }));
  }

  answer(request: Request): Answer {
    try {
      return this.route(request) ?? problem(404, `there is nothing at ${request.path}`);
    } catch (error) {
      if (error instanceof SqlError || error instanceof SyntaxError)
        return problem(400, error.message);
      throw error;
    }
  }

  private route(request: Request): Answer | undefined {
    const { method, path, query, body } = request;
    const change = method !== "GET" && path !== "/v1/explain";
    if (change && this.settings.token !== undefined) {
      const told = request.headers["spinglass-token"];
      if (told === undefined)
        return problem(401, "this needs the agent's token: Authorization: Bearer TOKEN");
      if (told !== this.settings.token) return problem(401, "this is not the agent's token");
    }
    const { fleet } = this;
    const json = (value: unknown): Answer => ({ status: 200, json: value });
    const service = /^\/v1\/services\/(.+)$/.exec(path)?.[1];
    if (service !== undefined) return json(this.instances(decodeURIComponent(service)));
    if (path.startsWith("/v1/kv/")) {
      const text = this.store.value(decodeURIComponent(path.slice("/v1/kv/".length)));
      return text === undefined ? undefined : { status: 200, text };
    }
    switch (`${method} ${path}`) {
      case "GET /v1/agent":
        return json(this.agent());
      case "GET /v1/alarms":
        return json(fleet.alarms);
      case "GET /v1/paths":
        return json([
          { zone: "/asia", rtt: 0.182, loss: 0.02, rate: 250_000, full: true },
          { zone: "/usa", rtt: 0.08, loss: 0, rate: null, full: false },
        ]);
      case "GET /v1/stats":
        return json(this.counters());
      case "GET /v1/members":
        return json(this.members());
      case "GET /v1/ordered":
        return json(this.groups());
      case "GET /v1/items":
        return json(listItems(query.get("topic") ?? ""));
      case "GET /v1/items/status":
        return json(ITEM_STATUS);
      case "GET /v1/mqtt/clients":
        return json(listMqttClients(query.get("prefix") ?? ""));
      case "GET /v1/bans":
        return json(listBans(query.get("prefix") ?? ""));
      case "GET /v1/store":
        return json(this.store.status());
      case "GET /v1/store/keys":
        return json(this.store.keys(query));
      case "GET /v1/locks":
        return json(this.store.locks());
      case "GET /v1/sql":
        return json(this.store.sql(query.get("sql") ?? ""));
      case "GET /v1/services":
        return json(
          (query.has("zone") ? [...SERVICES, REMOTE_SERVICE] : SERVICES).map((name): Service => {
            const all = this.instances(name);
            const usable = all.filter((it) => it.used).length;
            return { name, instances: all.length, usable, tags: ["v2"] };
          }),
        );
      case "GET /v1/down":
        return json(fleet.down);
      case "GET /v1/charts":
        return json({
          every: EVERY_S,
          ends: new Date().toISOString(),
          series: this.charts,
        } satisfies Charts);
      case "GET /v1/history": {
        const since = query.get("since") ?? "";
        return json({
          begins: fleet.begins.toISOString(),
          events: fleet.history.filter((it) => it.at >= since),
        });
      }
      case "GET /v1/events":
        return {
          open: (send) => {
            this.listeners.add(send);
            return () => this.listeners.delete(send);
          },
        };
      case "GET /v1/zones": {
        const parts = fleet.own.zone.split("/").slice(1);
        return json(
          ["/", ...parts.map((_, at) => `/${parts.slice(0, at + 1).join("/")}`)].map((it) =>
            this.zone(it),
          ),
        );
      }
      case "GET /v1/query": {
        const all = fleet.within(query.get("zone") ?? "/").map((it) => it.attributes);
        const asked = new Set(all.map((it) => it.zone)).size - 1;
        return json({
          ...hosts(query.get("sql") ?? "", all),
          whole: true,
          age: 9,
          asked,
          answered: asked,
          silent: 0,
          ruled_out: 0,
          cut: false,
        });
      }
      case "POST /v1/explain":
        return json(this.explain(JSON.parse(body) as { zone: string; sql: string }));
      case "GET /v1/summaries": {
        return json(this.inForce(query.get("zone") ?? fleet.own.zone));
      }
      case "PUT /v1/summaries":
        return this.install(JSON.parse(body) as Installed);
      case "DELETE /v1/summaries": {
        const at = this.summaries.findIndex(
          (it) => it.zone === query.get("zone") && it.name === query.get("name"),
        );
        if (at < 0)
          return problem(
            400,
            `${query.get("zone") ?? ""} has no function ${query.get("name") ?? ""}`,
          );
        this.summaries.splice(at, 1);
        return { status: 204 };
      }
      case "PATCH /v1/self": {
        const set = JSON.parse(body) as Attributes;
        const own = fleet.own.attributes;
        fleet.own.attributes = Object.fromEntries(
          Object.entries({ ...own, ...set }).filter(([, it]) => it !== null),
        );
        this.tell("table", "changed");
        return { status: 204 };
      }
      case "GET /v1/topics":
        return json(
          this.topics.list().filter((it) => query.has("internal") || !it.topic.startsWith("&")),
        );
      case "GET /v1/experiment":
        return this.settings.experiment
          ? json(this.experiment())
          : problem(404, "an agent has no experiment");
      case "PATCH /v1/experiment":
        this.knobs = { ...this.knobs, ...(JSON.parse(body) as Partial<Knobs>) };
        return { status: 204 };
    }
    const zone = /^\/v1\/zones(\/.*)$/.exec(path)?.[1];
    if (method === "GET" && zone !== undefined) {
      const found = this.zone(decodeURIComponent(zone));
      return found ? json(found) : problem(404, "there is no such zone");
    }
    const topic = /^\/v1\/topics\/([^/]+)$/.exec(path)?.[1];
    return topic === undefined ? undefined : this.topic(decodeURIComponent(topic), request);
  }

  /** The functions that apply in a zone. */
  private inForce(zone: string): Summary[] {
    return this.summaries.filter(
      (it) => it.zone === null || it.zone === "/" || `${zone}/`.startsWith(`${it.zone}/`),
    );
  }

  /** A zone with the values of the functions that users installed there. */
  private zone(path: string): ZoneAnswer | undefined {
    const found = this.fleet.zone(path);
    if (!found) return undefined;
    const rows = found.rows.map((it) => it.attributes);
    const values = this.inForce(path)
      .filter((it) => !GIVEN.has(it.name))
      .map((it) => summary(it.sql, rows).yields);
    return { ...found, summary: Object.assign({}, found.summary, ...values) as Attributes };
  }

  private agent(): Agent {
    const { name, zone, member, attributes } = this.fleet.own;
    return {
      id: member,
      name,
      region: zone,
      address: addressOf(attributes),
      version: "0.2.0",
      members: this.fleet.hosts.size,
      open: this.settings.token === undefined,
      experiment: this.settings.experiment ?? false,
    };
  }

  private counters(): Record<string, number> {
    const names = [
      "datagrams_received",
      "datagrams_sent",
      "received_bytes",
      "sent_bytes",
      "messages_published",
      "messages_delivered",
      "packets_solicited",
      "repairs_sent",
      "packets_lost",
      "messages_lagged",
      "send_errors",
    ];
    const passed = (Date.now() - this.fleet.begins.getTime()) / 1000;
    names.forEach((name, at) => {
      const rate = name.endsWith("_bytes") ? 40_000 : at < 8 ? 300 / (at + 1) : 0;
      this.stats[name] = Math.max(this.stats[name] ?? 0, Math.floor(passed * rate));
    });
    return this.stats;
  }

  private members(): Member[] {
    const { own } = this.fleet;
    const near = this.fleet.within(own.zone).slice(0, 40);
    const far = [...this.fleet.hosts.values()]
      .filter((it) => it.zone !== own.zone)
      .filter((_, at) => at % 60 === 0);
    const passed = (Date.now() - this.fleet.begins.getTime()) / 1000;
    return [...near, ...far].map((it, at) => ({
      id: it.member,
      address: addressOf(it.attributes),
      region: it.zone,
      sent_bytes: it === own ? 0 : Math.floor(passed * (400 + 90 * (at % 7))),
      received_bytes: it === own ? 0 : Math.floor(passed * (380 + 70 * (at % 9))),
      heard: it === own ? null : (at % 5) + 0.2,
    }));
  }

  /** The group that holds the fleet's store, in the agent's own region. */
  private instances(service: string): Instance[] {
    const near = this.fleet.within(this.fleet.own.zone).slice(0, 4);
    return near.map((it, at) => {
      const isFlaky = at === 0 && near.length > 1 && service === SERVICES[0];
      const isWell = !isFlaky && service !== this.failingService;
      return {
        service,
        agent: it.name,
        zone: it.zone,
        address: `10.0.0.${String(at + 4)}:8080`,
        state: isWell ? "passing" : "failing",
        weight: 100,
        tags: ["v2"],
        used: isWell,
        why: isWell ? "it works" : "HTTP 503",
      };
    });
  }

  private groups(): OrderedGroup[] {
    const near = this.fleet.within(this.fleet.own.zone).slice(0, 5);
    const members = near.map((it) => it.member);
    const [sequencer = ""] = members;
    const keepers = members.slice(0, 3);
    const state = { position: 1204, lag: 0, paused: false };
    return [{ topic: "&store", members, keepers, sequencer, part: "member", ...state }];
  }

  private explain({ zone, sql }: { zone: string; sql: string }): Explained {
    const rows = this.fleet.zone(zone)?.rows.map((it) => it.attributes) ?? [];
    const { reads, gives, yields } = summary(sql, rows);
    return {
      zone,
      sql,
      inputs: reads,
      outputs: gives,
      steps_per_row: 6,
      rows: rows.length,
      steps: 6 * rows.length,
      steps_max: 250_000,
      bytes: JSON.stringify(yields).length,
      bytes_max: 8192,
      yields,
      errors: [],
    };
  }

  private install({ seconds, ...made }: Installed): Answer {
    this.explain(made);
    const at = this.summaries.findIndex((it) => it.zone === made.zone && it.name === made.name);
    this.summaries.splice(at < 0 ? this.summaries.length : at, 1, {
      ...made,
      steps_per_row: 6,
      seconds_left: seconds ?? null,
    });
    this.tell("table", "changed");
    return { status: 204 };
  }

  private topic(name: string, { method, query, headers, body }: Request): Answer | undefined {
    if (method === "POST") {
      const given = JSON.parse(headers["spinglass-headers"] ?? "{}") as Attributes;
      this.topics.publish(name, { from: this.fleet.own.member, text: body, headers: given }, true);
      return { status: 202 };
    }
    if (method !== "GET") return undefined;
    const where = query.get("where");
    const isWanted = where === null ? () => true : condition(where);
    return {
      open: (send) =>
        this.topics.listen(
          name,
          (message) => {
            if (!isWanted(message.headers)) return;
            send({
              data: query.get("json") === "true" ? JSON.stringify(message) : (message.text ?? ""),
            });
          },
          query.get("buffered") === "true",
        ),
    };
  }

  private experiment(): Experiment {
    const { sleepers, asleep, loss } = this.knobs;
    const members = 40;
    const now = (Date.now() - this.fleet.begins.getTime()) / 1000;
    const moments = Array.from({ length: 120 }, (_, at) => {
      const healthy = 200 * (1 - loss / 50) + 3 * Math.sin(at);
      return {
        at: now - 60 + at / 2,
        offered: 200,
        healthy,
        healthy_least: healthy - 4,
        sleeping: sleepers ? 200 * (1 - asleep) + 30 * Math.sin(at * 1.7) : null,
        repairs: 900 * loss,
        gaps: 0,
      };
    });
    return {
      members,
      sleepers: Math.round(sleepers * members),
      knobs: this.knobs,
      most: { sleepers: 1, asleep: 0.95, loss: 0.5 },
      moments,
    };
  }
}

// A simulated agent: serves the API endpoints that the console uses from a simulated fleet.

import type {
  Agent,
  Attributes,
  Charts,
  Experiment,
  ExplainResponse,
  Instance,
  ExperimentSettings,
  Lag,
  Member,
  OrderedGroup,
  Series,
  Service,
  Reason,
  Summary,
  Verdict,
  ZoneResponse,
} from "../src/api-types";
import { Fleet } from "./fleet";
import { SqlError, compileCondition, queryHosts, evaluateSummary } from "./sql";
import { ITEM_STATUS, listBans, listItems } from "./items";
import { listMqttClients } from "./mqtt";
import { SimulatedStore } from "./store";
import { Topics } from "./topics";

export interface MockRequest {
  method: string;
  path: string;
  query: URLSearchParams;
  headers: Record<string, string | undefined>;
  body: string;
}

/** Services in the local region. The first has one failing instance. */
const SERVICES = ["api", "web"];
/** A service that appears only in the fleet-wide list. */
const REMOTE_SERVICE = "ledger";
const QUEUES = [
  {
    group: "mailers",
    topic: "jobs/mail",
    workers: 2,
    backlog: 0,
    waiting: 0,
    running: 0,
    failed: 2,
    oldest: null,
  },
  {
    group: "resizers",
    topic: "jobs/images",
    workers: 0,
    backlog: 17,
    waiting: 17,
    running: 0,
    failed: 0,
    oldest: 120,
  },
];
const FAILED_JOBS = ["ada", "<b>bob</b>"].map((text, index) => ({
  id: String(index + 1),
  from: "0123",
  topic: "jobs/mail",
  attempts: 3,
  reason: "mail1: exit status: 75: no route to the relay",
  truncated: false,
  text,
}));
const LAG: Lag = {
  durable: true,
  bytes: 310 * 2 ** 20,
  bytes_max: 4 * 2 ** 30,
  seconds: 5 * 3600,
  seconds_max: 24 * 3600,
  undelivered_bytes: 0,
  waits_for: null,
  readers: [],
};

/**
 * A response or an event stream. `open` starts the stream and returns a function that closes it.
 */
export type MockResponse =
  | { status: number; json?: unknown; text?: string | Buffer }
  | { open: (send: (event: { kind?: string; data: string }) => void) => () => void };

export interface Settings {
  machines: number;
  /** The token required for writes. */
  token?: string | undefined;
  experiment?: boolean;
}

interface InstallRequest {
  zone: string;
  name: string;
  sql: string;
  seconds?: number;
}

interface Subscription {
  topic: string;
  send: (update: object) => void;
  end: () => void;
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
/** Summary functions whose values the simulated fleet computes itself. */
const PREINSTALLED = new Set(["core", "fleet"]);
const problem = (status: number, detail: string): MockResponse => ({
  status,
  json: { status, title: "Problem", detail },
});
const INTERVAL_S = 10;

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
  /** The open streams of events, by name. */
  private readonly listeners = new Map<string, (event: { kind: string; data: string }) => void>();
  /** By path, which has the names of the stream and the subscription. */
  private readonly subscriptions = new Map<string, Subscription>();
  private readonly charts: Record<Series, (number | null)[]>;
  private readonly stats: Record<string, number> = {};
  private knobs: ExperimentSettings = { sleepers: 0.25, asleep: 0.5, loss: 0.05 };
  private seconds = 0;

  constructor(private readonly settings: Settings) {
    this.fleet = new Fleet(settings.machines);
    this.topics = new Topics(this.fleet);
    this.store = new SimulatedStore(this.fleet);
    const brokers = this.fleet.hostsIn(this.fleet.own.zone).slice(0, 2);
    brokers.forEach(({ attributes }, index) => {
      attributes.mqtt_clients = 1 + 40 * index;
      attributes.mqtt_queued = 3 + 7 * index;
      attributes.mqtt_retained = 25;
    });
    const sampleCount = Math.min(
      SAMPLES,
      Math.floor((Date.now() - this.fleet.startedAt.getTime()) / 1000 / INTERVAL_S),
    );
    const randomWalk = (mean: number, volatility: number): number[] => {
      let value = mean;
      return Array.from({ length: sampleCount }, () => {
        value += 0.1 * (mean - value) + volatility * mean * (Math.random() - 0.5);
        return Math.max(0, value);
      });
    };
    const [load, memory] = this.regionAverages();
    this.charts = {
      messages_published: randomWalk(this.topics.rate / 20, 0.3),
      messages_delivered: randomWalk(this.topics.rate, 0.12),
      received_bytes: randomWalk(42_000, 0.2),
      sent_bytes: randomWalk(39_000, 0.2),
      packets_lost: randomWalk(0, 0),
      repairs_sent: randomWalk(1.5, 0.9),
      load: randomWalk(load, 0.08),
      memory_used: randomWalk(memory, 0.01),
    };
    this.fleet.onChange = (event) => {
      this.emit("table", "changed");
      if (event) this.emit("history", JSON.stringify(event));
    };
  }

  /** Advances the simulation by one second. */
  tick(): void {
    this.fleet.tick();
    this.topics.advance(1);
    if (++this.seconds % INTERVAL_S) return;
    const [load, memory] = this.regionAverages();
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

  /** Mean load and memory usage of the local region. */
  private regionAverages(): [number, number] {
    const all = this.fleet.hostsIn(this.fleet.own.zone).map((host) => host.attributes);
    const mean = (select: (attributes: Attributes) => number): number =>
      all.reduce((sum, attributes) => sum + select(attributes), 0) / all.length;
    return [
      mean((attributes) => Number(attributes.load) / Number(attributes.cpus)),
      mean((attributes) => Number(attributes.memory_used)),
    ];
  }

  private emit(kind: string, data: string): void {
    this.listeners.forEach((send) => send({ kind, data }));
  }

  handle(request: MockRequest): MockResponse {
    try {
      return this.route(request) ?? problem(404, `there is nothing at ${request.path}`);
    } catch (error) {
      if (error instanceof SqlError || error instanceof SyntaxError)
        return problem(400, error.message);
      throw error;
    }
  }

  private route(request: MockRequest): MockResponse | undefined {
    const { method, path, query, body } = request;
    const isWrite = method !== "GET" && path !== "/v1/explain" && !path.startsWith("/v1/events/");
    if (isWrite && this.settings.token !== undefined) {
      const token = request.headers["spinglass-token"];
      if (token === undefined)
        return problem(401, "this needs the agent's token: Authorization: Bearer TOKEN");
      if (token !== this.settings.token) return problem(401, "this is not the agent's token");
    }
    const { fleet } = this;
    const json = (value: unknown): MockResponse => ({ status: 200, json: value });
    const service = /^\/v1\/services\/(.+)$/.exec(path)?.[1];
    if (service !== undefined) return json(this.instances(decodeURIComponent(service)));
    if (path.startsWith("/v1/events/")) return this.subscription(request);
    if (path === "/v1/store/value") {
      const text = this.store.value(query.get("key") ?? "");
      return text === undefined ? undefined : { status: 200, text };
    }
    switch (`${method} ${path}`) {
      case "GET /v1/agent":
        return json(this.agent());
      case "GET /v1/status":
        return json(this.verdict());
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
      case "GET /v1/journals":
        return json([]);
      case "GET /v1/lag":
        return json(LAG);
      case "GET /v1/queues":
        return json({ complete: true, queues: QUEUES });
      case "GET /v1/queues/mailers/failed":
        return json({ complete: true, jobs: FAILED_JOBS });
      case "POST /v1/queues/mailers/retry":
      case "DELETE /v1/queues/mailers/failed":
        return json({ complete: true, jobs: query.has("id") ? 1 : FAILED_JOBS.length });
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
        return json(this.services(query.has("zone")));
      case "GET /v1/down":
        return json(fleet.down);
      case "GET /v1/charts":
        return json({
          every: INTERVAL_S,
          ends: new Date().toISOString(),
          series: this.charts,
        } satisfies Charts);
      case "GET /v1/history": {
        const since = query.get("since") ?? "";
        return json({
          begins: fleet.startedAt.toISOString(),
          events: fleet.history.filter((event) => event.at >= since),
        });
      }
      case "GET /v1/events":
        return {
          open: (send) => {
            const name = query.get("stream") ?? String(Math.random());
            this.listeners.set(name, send);
            return () => {
              this.listeners.delete(name);
              for (const key of this.subscriptions.keys())
                if (key.startsWith(`/v1/events/${name}/`)) this.unsubscribe(key);
            };
          },
        };
      case "GET /v1/zones": {
        const parts = fleet.own.zone.split("/").slice(1);
        return json(
          ["/", ...parts.map((_, index) => `/${parts.slice(0, index + 1).join("/")}`)].map((item) =>
            this.zone(item),
          ),
        );
      }
      case "GET /v1/query": {
        const all = fleet.hostsIn(query.get("zone") ?? "/").map((host) => host.attributes);
        const asked = new Set(all.map((attributes) => attributes.zone)).size - 1;
        return json({
          ...queryHosts(query.get("sql") ?? "", all),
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
        return json(this.activeSummaries(query.get("zone") ?? fleet.own.zone));
      }
      case "PUT /v1/summaries":
        return this.install(JSON.parse(body) as InstallRequest);
      case "DELETE /v1/summaries": {
        const at = this.summaries.findIndex(
          (summary) => summary.zone === query.get("zone") && summary.name === query.get("name"),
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
          Object.entries({ ...own, ...set }).filter(([, item]) => item !== null),
        );
        this.emit("table", "changed");
        return { status: 204 };
      }
      case "GET /v1/topics":
        return json(
          this.topics
            .list()
            .filter((candidate) => query.has("internal") || !candidate.topic.startsWith("&")),
        );
      case "GET /v1/experiment":
        return this.settings.experiment
          ? json(this.experiment())
          : problem(404, "an agent has no experiment");
      case "PATCH /v1/experiment":
        this.knobs = { ...this.knobs, ...(JSON.parse(body) as Partial<ExperimentSettings>) };
        return { status: 204 };
    }
    const zone = /^\/v1\/zones(\/.*)$/.exec(path)?.[1];
    if (method === "GET" && zone !== undefined) {
      const response = this.zone(decodeURIComponent(zone));
      return response ? json(response) : problem(404, "there is no such zone");
    }
    const topic = /^\/v1\/topics\/([^/]+)$/.exec(path)?.[1];
    return topic === undefined ? undefined : this.topic(decodeURIComponent(topic), request);
  }

  /** The functions that apply in a zone. */
  private activeSummaries(zone: string): Summary[] {
    return this.summaries.filter(
      (summary) =>
        summary.zone === null || summary.zone === "/" || `${zone}/`.startsWith(`${summary.zone}/`),
    );
  }

  /** A zone with the values of the functions that users installed there. */
  private zone(path: string): ZoneResponse | undefined {
    const response = this.fleet.zone(path);
    if (!response) return undefined;
    const rows = response.rows.map((row) => row.attributes);
    const values = this.activeSummaries(path)
      .filter((summary) => !PREINSTALLED.has(summary.name))
      .map((summary) => evaluateSummary(summary.sql, rows).yields);
    return { ...response, summary: Object.assign({}, response.summary, ...values) as Attributes };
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
    const uptime = (Date.now() - this.fleet.startedAt.getTime()) / 1000;
    names.forEach((name, index) => {
      const rate = name.endsWith("_bytes") ? 40_000 : index < 8 ? 300 / (index + 1) : 0;
      this.stats[name] = Math.max(this.stats[name] ?? 0, Math.floor(uptime * rate));
    });
    return this.stats;
  }

  private members(): Member[] {
    const { own } = this.fleet;
    const local = this.fleet.hostsIn(own.zone).slice(0, 40);
    const remote = [...this.fleet.hosts.values()]
      .filter((host) => host.zone !== own.zone)
      .filter((_, index) => index % 60 === 0);
    const uptime = (Date.now() - this.fleet.startedAt.getTime()) / 1000;
    return [...local, ...remote].map((host, index) => ({
      id: host.member,
      address: addressOf(host.attributes),
      region: host.zone,
      sent_bytes: host === own ? 0 : Math.floor(uptime * (400 + 90 * (index % 7))),
      received_bytes: host === own ? 0 : Math.floor(uptime * (380 + 70 * (index % 9))),
      heard: host === own ? null : (index % 5) + 0.2,
    }));
  }

  /** The instances of a service, all in the local region. */
  private services(isFleetWide: boolean): Service[] {
    return (isFleetWide ? [...SERVICES, REMOTE_SERVICE] : SERVICES).map((name) => {
      const all = this.instances(name);
      const usable = all.filter((instance) => instance.used).length;
      return { name, instances: all.length, usable, tags: ["v2"] };
    });
  }

  private verdict(): Verdict {
    const reasons: Reason[] = [];
    const add = (
      isFailing: boolean,
      subject: Reason["subject"],
      name: string,
      text: string,
      advice: string,
    ): void => {
      const reason = { subject, name, text, advice };
      if (isFailing) reasons.unshift({ ...reason, status: "failing" });
      else reasons.push({ ...reason, status: "degraded" });
    };
    const { availability, detail } = this.store.status();
    if (availability === "no_quorum")
      add(true, "store", availability, "the store is unavailable", detail);
    for (const { name } of this.fleet.down) add(false, "members", name, `${name} is down`, "");
    for (const { name, usable, instances } of this.services(true)) {
      const healthy = usable
        ? `${usable} of ${instances} instances healthy`
        : "no healthy instance";
      const advice = `\`spinglass service show ${name} --zone /\` shows the cause`;
      if (usable < instances)
        add(!usable, "services", name, `service ${name} has ${healthy}`, advice);
    }
    for (const { severe, kind, says, advice } of this.fleet.alarms)
      add(severe, "alarm", kind, says, advice);
    return { status: reasons[0]?.status ?? "ok", reasons };
  }

  private instances(service: string): Instance[] {
    const local = this.fleet.hostsIn(this.fleet.own.zone).slice(0, 4);
    return local.map((host, index) => {
      const isFlaky = index === 0 && local.length > 3 && service === SERVICES[0];
      const isHealthy = !isFlaky && service !== this.failingService;
      return {
        service,
        agent: host.name,
        zone: host.zone,
        address: `10.0.0.${String(index + 4)}:8080`,
        state: isHealthy ? "passing" : "failing",
        weight: 100,
        tags: ["v2"],
        used: isHealthy,
        why: isHealthy ? "it works" : "HTTP 503",
      };
    });
  }

  private groups(): OrderedGroup[] {
    const local = this.fleet.hostsIn(this.fleet.own.zone).slice(0, 5);
    const members = local.map((host) => host.member);
    const [sequencer = ""] = members;
    const keepers = members.slice(0, 3);
    const state = { position: 1204, lag: 0, paused: false };
    return [{ topic: "&store", members, keepers, sequencer, part: "member", ...state }];
  }

  private explain({ zone, sql }: { zone: string; sql: string }): ExplainResponse {
    const rows = this.fleet.zone(zone)?.rows.map((row) => row.attributes) ?? [];
    const { inputs, outputs, yields } = evaluateSummary(sql, rows);
    return {
      zone,
      sql,
      inputs,
      outputs,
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

  private install({ seconds, ...definition }: InstallRequest): MockResponse {
    this.explain(definition);
    const at = this.summaries.findIndex(
      (summary) => summary.zone === definition.zone && summary.name === definition.name,
    );
    this.summaries.splice(at < 0 ? this.summaries.length : at, 1, {
      ...definition,
      steps_per_row: 6,
      seconds_left: seconds ?? null,
    });
    this.emit("table", "changed");
    return { status: 204 };
  }

  private topic(name: string, { method, headers, body }: MockRequest): MockResponse | undefined {
    if (method === "POST") {
      const messageHeaders = JSON.parse(headers["spinglass-headers"] ?? "{}") as Attributes;
      this.topics.publish(
        name,
        { from: this.fleet.own.member, text: body, headers: messageHeaders },
        true,
      );
      return { status: 202 };
    }
    return undefined;
  }

  /** Adds a topic to a stream of events, or removes it. */
  private subscription({ method, path, query }: MockRequest): MockResponse {
    this.unsubscribe(path);
    if (method === "DELETE") return { status: 204 };
    const [stream = "", subscription] = path.split("/").slice(3);
    const listener = this.listeners.get(stream);
    if (!listener) return problem(404, "no stream of this name is open");
    const [topic, where] = [query.get("topic") ?? "", query.get("where")];
    const matches = where === null ? () => true : compileCondition(where);
    const send = (update: object): void =>
      listener({ kind: "topic", data: JSON.stringify({ subscription, id: "t", ...update }) });
    send({});
    const end = this.topics.subscribe(
      topic,
      (message) => matches(message.headers) && send({ message }),
      query.has("buffered"),
    );
    this.subscriptions.set(path, { topic, send, end });
    return { status: 204 };
  }

  private unsubscribe(path: string): void {
    this.subscriptions.get(path)?.end();
    this.subscriptions.delete(path);
  }

  /** Sends updates to a topic's subscribers. Returns whether it has any. */
  deliver(topic: string, updates: readonly object[]): boolean {
    const all = [...this.subscriptions.values()].filter((it) => it.topic === topic);
    for (const { send } of all) updates.forEach(send);
    return all.length > 0;
  }

  private experiment(): Experiment {
    const { sleepers, asleep, loss } = this.knobs;
    const members = 40;
    const now = (Date.now() - this.fleet.startedAt.getTime()) / 1000;
    const moments = Array.from({ length: 120 }, (_, index) => {
      const healthy = 200 * (1 - loss / 50) + 3 * Math.sin(index);
      return {
        at: now - 60 + index / 2,
        offered: 200,
        healthy,
        healthy_least: healthy - 4,
        sleeping: sleepers ? 200 * (1 - asleep) + 30 * Math.sin(index * 1.7) : null,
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

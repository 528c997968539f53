// The client of the agent's public API. Addresses are relative to the page's, so it also works
// behind a proxy that serves the page under a path.

import type {
  Agent,
  Alarm,
  Attributes,
  BanList,
  Charts,
  Down,
  Experiment,
  Explained,
  History,
  Hosts,
  Instance,
  ItemList,
  ItemStatus,
  Json,
  KeyPage,
  Knobs,
  Lock,
  Member,
  MqttClientList,
  OrderedGroup,
  Path,
  Service,
  SqlResult,
  StoreStatus,
  Summary,
  Topic,
  ZoneAnswer,
} from "./answers";

/** The agent refuses a request; the text is its reason. */
export class Problem extends Error {
  constructor(
    readonly status: number,
    reason: string,
  ) {
    super(reason);
  }
}

/** The agent does not answer. */
export class Unreachable extends Error {}

/** Longer than the agent takes for a query by default. */
const ANSWER_WITHIN_MS = 10_000;
/** Longer than the agent waits for the store, since a slow store is not a lost agent. */
const STORE_WITHIN_MS = 130_000;
const TOKEN = "token";

interface Contact {
  /** Called after each request. */
  told: (isAnswer: boolean) => void;
}
/** Learns whether the agent answers. */
export const contact: Contact = { told: () => undefined };

interface Login {
  /** Asks the user for the agent's token; `isRefused` if an earlier one is no longer valid. */
  ask: (isRefused: boolean) => Promise<string | undefined>;
}
export const login: Login = { ask: () => Promise.resolve(undefined) };

/** The full address of a path of the API. A password in the page's address is left out. */
export function addressOf(path: string): string {
  return location.origin + location.pathname + path;
}

interface Request {
  method?: "GET" | "POST" | "PUT" | "PATCH" | "DELETE";
  /** A text is sent as it is, anything else as JSON. */
  body?: unknown;
  headers?: Record<string, string>;
  signal?: AbortSignal | undefined;
  within?: number;
  /** Returns the body as an `ArrayBuffer`. */
  isBinary?: boolean;
}

/**
 * Sends a request. Changes carry the token, for which the user is asked if it is missing or
 * refused.
 */
async function ask<T>(path: string, request: Request = {}): Promise<T> {
  const { method = "GET", body, signal, within = ANSWER_WITHIN_MS } = request;
  const headers = new Headers(request.headers);
  const isText = typeof body === "string";
  if (body !== undefined) headers.set("Content-Type", isText ? "text/plain" : "application/json");
  const token = sessionStorage.getItem(TOKEN);
  // Not in Authorization: a proxy may need that header for its own password.
  if (method !== "GET" && token !== null) headers.set("Spinglass-Token", token);
  const limit = AbortSignal.timeout(within);
  let answer: Response;
  try {
    answer = await fetch(addressOf(path), {
      method,
      headers,
      body: body === undefined || isText ? (body ?? null) : JSON.stringify(body),
      signal: signal ? AbortSignal.any([signal, limit]) : limit,
    });
  } catch (error) {
    if (signal?.aborted) throw error;
    contact.told(false);
    throw new Unreachable("the agent does not answer");
  }
  // A proxy says so for an agent that does not run.
  if (answer.status === 502) {
    contact.told(false);
    throw new Unreachable("the agent does not answer");
  }
  contact.told(true);
  if (answer.status === 401 && method !== "GET") {
    sessionStorage.removeItem(TOKEN);
    const given = await login.ask(token !== null);
    if (given !== undefined) {
      sessionStorage.setItem(TOKEN, given);
      return ask(path, request);
    }
  }
  if (answer.ok && request.isBinary) return (await answer.arrayBuffer()) as T;
  const isJson = answer.headers.get("Content-Type")?.includes("json") ?? false;
  const said: unknown = isJson ? await answer.json() : undefined;
  if (answer.ok) return said as T;
  const reason = (said as { detail?: string } | undefined)?.detail;
  throw new Problem(answer.status, reason ?? answer.statusText);
}

const text = encodeURIComponent;

/** Writes parameters, and leaves out those without a value. */
function query(parameters: Record<string, string | number | boolean | undefined>): string {
  const given = Object.entries(parameters).filter(([, value]) => value !== undefined);
  return given.length
    ? `?${given.map(([name, value]) => `${name}=${text(String(value))}`).join("&")}`
    : "";
}

export const keyPath = (key: string): string => `v1/kv/${text(key)}`;

/** Reads from the store after a fresh look at its status: the read would found a missing store. */
async function readStore<T>(path: string, request: Request): Promise<T> {
  const { availability, detail } = await api.store(request.signal);
  if (availability !== "available" && availability !== "starting") throw new Problem(503, detail);
  return ask(path, { ...request, within: STORE_WITHIN_MS });
}

export const api = {
  agent: (signal?: AbortSignal) => ask<Agent>("v1/agent", { signal, within: 3000 }),
  alarms: (signal?: AbortSignal) => ask<Alarm[]>("v1/alarms", { signal }),
  paths: (signal?: AbortSignal) => ask<Path[]>("v1/paths", { signal }),
  stats: (signal?: AbortSignal) => ask<Record<string, number>>("v1/stats", { signal }),
  members: (signal?: AbortSignal) => ask<Member[]>("v1/members", { signal }),
  topics: (signal?: AbortSignal) => ask<Topic[]>("v1/topics", { signal }),
  allTopics: (signal?: AbortSignal) => ask<Topic[]>("v1/topics?internal=true", { signal }),
  ordered: (signal?: AbortSignal) => ask<OrderedGroup[]>("v1/ordered", { signal }),
  services: (signal?: AbortSignal) => ask<Service[]>("v1/services", { signal }),
  fleetServices: (signal?: AbortSignal) => ask<Service[]>("v1/services?zone=/", { signal }),
  instances: (name: string, zone?: string, signal?: AbortSignal) =>
    ask<Instance[]>(`v1/services/${text(name)}${query({ zone })}`, { signal }),
  down: (signal?: AbortSignal) => ask<Down[]>("v1/down", { signal }),
  charts: (signal?: AbortSignal) => ask<Charts>("v1/charts", { signal }),
  history: (since?: Date, signal?: AbortSignal) =>
    ask<History>(`v1/history${query({ since: since?.toISOString() })}`, { signal }),

  /** The zones of the agent's own path, the root first. */
  ownZones: (signal?: AbortSignal) => ask<ZoneAnswer[]>("v1/zones", { signal }),
  zone: (path: string, signal?: AbortSignal) =>
    ask<ZoneAnswer>(`v1/zones${path === "/" ? "/" : path.split("/").map(text).join("/")}`, {
      signal,
    }),
  hosts: (sql: string, where: { zone?: string | undefined } = {}, signal?: AbortSignal) =>
    ask<Hosts>(`v1/query${query({ sql, zone: where.zone })}`, { signal }),
  sql: (sql: string, signal?: AbortSignal) => ask<SqlResult>(`v1/sql${query({ sql })}`, { signal }),

  itemStatus: (signal?: AbortSignal) => ask<ItemStatus>("v1/items/status", { signal }),
  items: (
    which: { topic: string; where: string | undefined; limit: number },
    signal?: AbortSignal,
  ) => ask<ItemList>(`v1/items${query({ ...which, timeout: "1s" })}`, { signal }),
  bans: (which: { prefix: string; limit: number }, signal?: AbortSignal) =>
    ask<BanList>(`v1/bans${query(which)}`, { signal }),
  mqttClients: (which: { prefix: string; limit: number }, signal?: AbortSignal) =>
    ask<MqttClientList>(`v1/mqtt/clients${query(which)}`, { signal }),

  store: (signal?: AbortSignal) => ask<StoreStatus>("v1/store", { signal }),
  keys: (page: { prefix: string; after: string; internal: boolean }, signal?: AbortSignal) =>
    ask<KeyPage>(`v1/store/keys${query(page)}`, { signal, within: STORE_WITHIN_MS }),
  value: (key: string, signal?: AbortSignal) =>
    readStore<ArrayBuffer>(keyPath(key), { signal, isBinary: true }),
  locks: (signal?: AbortSignal) => readStore<Lock[]>("v1/locks", { signal }),

  summaries: (zone: string, signal?: AbortSignal) =>
    ask<Summary[]>(`v1/summaries${query({ zone })}`, { signal }),
  explain: (zone: string, sql: string, signal?: AbortSignal) =>
    ask<Explained>("v1/explain", { method: "POST", body: { zone, sql }, signal }),
  install: (summary: { zone: string; name: string; sql: string; seconds?: number }) =>
    ask<undefined>("v1/summaries", { method: "PUT", body: summary }),
  remove: (zone: string, name: string) =>
    ask<undefined>(`v1/summaries${query({ zone, name })}`, { method: "DELETE" }),

  /** Sets attributes of the agent's own row; null removes one. */
  set: (attributes: Attributes) => ask<undefined>("v1/self", { method: "PATCH", body: attributes }),

  /** Publishes a text. `keep` is how many of the agent's last messages later subscribers get. */
  publish: (
    topic: string,
    message: string,
    { keep, headers }: { keep?: number; headers?: Record<string, Json> } = {},
  ) =>
    ask<undefined>(`v1/topics/${text(topic)}${query({ keep })}`, {
      method: "POST",
      body: message,
      headers:
        headers && Object.keys(headers).length ? { "Spinglass-Headers": ascii(headers) } : {},
    }),

  experiment: (signal?: AbortSignal) => ask<Experiment>("v1/experiment", { signal }),
  turn: (knobs: Knobs) => ask<undefined>("v1/experiment", { method: "PATCH", body: knobs }),
};

/** JSON with only those characters that a header may have. */
function ascii(value: unknown): string {
  return JSON.stringify(value).replace(
    /[^ -~]/g,
    (it) => `\\u${it.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}

/** The address of a topic's messages as a stream of events, each a `Message`. */
export function messagesOf(
  topic: string,
  { where, buffered }: { where?: string; buffered?: boolean } = {},
): string {
  const wanted = {
    json: "true",
    where: where === "" ? undefined : where,
    buffered: buffered ? "true" : undefined,
  };
  return addressOf(`v1/topics/${text(topic)}${query(wanted)}`);
}

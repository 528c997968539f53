// Client for the agent's public API. URLs are relative to the page, so it also works behind a proxy
// that adds a path prefix.

import type {
  Affected,
  Agent,
  Alarm,
  Attributes,
  BanList,
  Charts,
  FailedList,
  FailedMachine,
  Experiment,
  ExplainResponse,
  History,
  HostsResponse,
  Instance,
  ItemList,
  ItemStatus,
  Json,
  KeyPage,
  ExperimentSettings,
  Journal,
  Lag,
  Lock,
  Member,
  MqttClientList,
  QueueList,
  OrderedGroup,
  Path,
  Service,
  SqlResult,
  StoreStatus,
  Summary,
  Topic,
  Verdict,
  ZoneResponse,
} from "./api-types";
import type { Outcome, Read } from "./turns";
import { parseResponse } from "./values";

/** An error response from the agent. */
export class ApiError extends Error {
  constructor(
    readonly status: number,
    reason: string,
  ) {
    super(reason);
  }
}

/** The agent did not respond. */
export class UnreachableError extends Error {}

/** Longer than the agent's default query timeout. */
const REQUEST_TIMEOUT_MS = 10_000;
/** Longer than the agent's store timeout, so that a slow store is not mistaken for a disconnect. */
const STORE_TIMEOUT_MS = 130_000;
const TOKEN_KEY = "token";

interface ReachabilityHook {
  /** Called after each request. */
  report: (isReachable: boolean) => void;
}
/** Reports whether requests reach the agent. */
export const reachability: ReachabilityHook = { report: () => undefined };

interface Scheduler {
  /** Decides when a request that can be slow is sent. */
  run: (read: Read, send: () => Promise<Outcome>, signal?: AbortSignal) => Promise<Outcome>;
}
export const scheduler: Scheduler = { run: (_read, send) => send() };

interface Login {
  /** Prompts for the agent's token. `wasRejected` is set if the previous token was invalid. */
  prompt: (wasRejected: boolean) => Promise<string | undefined>;
}
export const login: Login = { prompt: () => Promise.resolve(undefined) };

/** The absolute URL of an API path, without any credentials from the page's URL. */
export function apiUrl(path: string): string {
  return location.origin + location.pathname + path;
}

interface RequestOptions {
  method?: "GET" | "POST" | "PUT" | "PATCH" | "DELETE";
  /** Strings are sent verbatim, anything else as JSON. */
  body?: unknown;
  headers?: Record<string, string>;
  signal?: AbortSignal | undefined;
  timeoutMs?: number;
  /** Returns the body as an `ArrayBuffer`. */
  isBinary?: boolean;
}

const PROBE_PATH = "v1/agent";
const VERDICT_PATH = "v1/status";
/**
 * Paths that the agent answers from its own memory, also in an outage. Any other may wait for the
 * store or for other agents, and so waits for a turn.
 */
const IMMEDIATE_PATHS: readonly RegExp[] = [
  /^v1\/(agent|alarms|charts|down|experiment|members|ordered|paths|services|stats|store|zones)$/,
  /^v1\/(history|topics)(\?|$)/,
];

/** Sends a request and reads the whole response, which frees the connection. */
async function exchange(path: string, init: RequestInit, timeoutMs: number): Promise<Outcome> {
  const timeout = AbortSignal.timeout(timeoutMs);
  const signal = init.signal ? AbortSignal.any([init.signal, timeout]) : timeout;
  try {
    const response = await fetch(apiUrl(path), { ...init, signal });
    return {
      status: response.status,
      statusText: response.statusText,
      isJson: response.headers.get("Content-Type")?.includes("json") ?? false,
      body: await response.arrayBuffer(),
    };
  } catch {
    return timeout.aborted ? "timeout" : "failure";
  }
}

/** Sends a request. Writes carry the token; the user is prompted if it is missing or rejected. */
async function request<T>(path: string, options: RequestOptions = {}): Promise<T> {
  const { method = "GET", body, signal, timeoutMs = REQUEST_TIMEOUT_MS } = options;
  signal?.throwIfAborted();
  const headers = new Headers(options.headers);
  const isText = typeof body === "string";
  if (body !== undefined) headers.set("Content-Type", isText ? "text/plain" : "application/json");
  const token = sessionStorage.getItem(TOKEN_KEY);
  // Not in Authorization: a proxy may need that header for its own password.
  if (method !== "GET" && token !== null) headers.set("Spinglass-Token", token);
  const content = body === undefined || isText ? (body ?? null) : JSON.stringify(body);
  const send = (): Promise<Outcome> =>
    exchange(path, { method, headers, body: content, signal: signal ?? null }, timeoutMs);
  const needsTurn = method === "GET" && !IMMEDIATE_PATHS.some((pattern) => pattern.test(path));
  const response = await (needsTurn
    ? scheduler.run({ path, isLimited: path !== VERDICT_PATH, timeoutMs }, send, signal)
    : send());
  signal?.throwIfAborted();
  if (response === "timeout" && path !== PROBE_PATH) {
    // The agent may be waiting for others. This throws if it is gone itself.
    await api.agent(signal);
    throw new ApiError(504, `the agent runs, but has not answered this in ${timeoutMs / 1000} s`);
  }
  // A proxy returns 502 when the agent is down.
  if (response === "timeout" || response === "failure" || response.status === 502) {
    reachability.report(false);
    throw new UnreachableError("the agent does not answer");
  }
  reachability.report(true);
  if (response.status === 401 && method !== "GET") {
    sessionStorage.removeItem(TOKEN_KEY);
    const newToken = await login.prompt(token !== null);
    if (newToken !== undefined) {
      sessionStorage.setItem(TOKEN_KEY, newToken);
      return request(path, options);
    }
  }
  const isOk = response.status >= 200 && response.status < 300;
  if (isOk && options.isBinary) return response.body as T;
  const payload = response.isJson
    ? parseResponse(new TextDecoder().decode(response.body))
    : undefined;
  if (isOk) return payload as T;
  const reason = (payload as { detail?: string } | undefined)?.detail;
  throw new ApiError(response.status, reason ?? response.statusText);
}

const encode = encodeURIComponent;

/** Builds a query string, omitting undefined values. */
function queryString(parameters: Record<string, string | number | boolean | undefined>): string {
  const defined = Object.entries(parameters).filter(([, value]) => value !== undefined);
  return defined.length
    ? `?${defined.map(([name, value]) => `${name}=${encode(String(value))}`).join("&")}`
    : "";
}

export const keyPath = (key: string): string => `v1/store/value${queryString({ key })}`;

/** The URL of a query's result as CSV. Unless it is `partial`, an incomplete one is refused. */
export function csvUrl(endpoint: "query" | "sql", sql: string, partial: boolean): string {
  return apiUrl(`v1/${endpoint}${queryString({ sql, format: "csv", partial })}`);
}

/** Checks the store's status before reading, because a read would create a missing store. */
async function readStore<T>(path: string, options: RequestOptions): Promise<T> {
  const { availability, detail } = await api.store(options.signal);
  if (availability !== "available" && availability !== "starting") throw new ApiError(503, detail);
  return request(path, { ...options, timeoutMs: STORE_TIMEOUT_MS });
}

export const api = {
  agent: (signal?: AbortSignal) => request<Agent>(PROBE_PATH, { signal, timeoutMs: 3000 }),
  verdict: (signal?: AbortSignal) => request<Verdict>(VERDICT_PATH, { signal }),
  alarms: (signal?: AbortSignal) => request<Alarm[]>("v1/alarms", { signal }),
  paths: (signal?: AbortSignal) => request<Path[]>("v1/paths", { signal }),
  stats: (signal?: AbortSignal) => request<Record<string, number>>("v1/stats", { signal }),
  members: (signal?: AbortSignal) => request<Member[]>("v1/members", { signal }),
  topics: (signal?: AbortSignal) => request<Topic[]>("v1/topics", { signal }),
  allTopics: (signal?: AbortSignal) => request<Topic[]>("v1/topics?internal=true", { signal }),
  ordered: (signal?: AbortSignal) => request<OrderedGroup[]>("v1/ordered", { signal }),
  services: (signal?: AbortSignal) => request<Service[]>("v1/services", { signal }),
  fleetServices: (signal?: AbortSignal) => request<Service[]>("v1/services?zone=/", { signal }),
  instances: (name: string, zone?: string, signal?: AbortSignal) =>
    request<Instance[]>(`v1/services/${encode(name)}${queryString({ zone })}`, { signal }),
  down: (signal?: AbortSignal) => request<FailedMachine[]>("v1/down", { signal }),
  charts: (signal?: AbortSignal) => request<Charts>("v1/charts", { signal }),
  history: (since?: Date, signal?: AbortSignal) =>
    request<History>(`v1/history${queryString({ since: since?.toISOString() })}`, { signal }),

  /** The zones of the agent's own path, the root first. */
  ownZones: (signal?: AbortSignal) => request<ZoneResponse[]>("v1/zones", { signal }),
  zone: (path: string, signal?: AbortSignal) =>
    request<ZoneResponse>(`v1/zones${path === "/" ? "/" : path.split("/").map(encode).join("/")}`, {
      signal,
    }),
  hosts: (sql: string, where: { zone?: string | undefined } = {}, signal?: AbortSignal) =>
    request<HostsResponse>(`v1/query${queryString({ sql, zone: where.zone })}`, { signal }),
  sql: (sql: string, signal?: AbortSignal) =>
    request<SqlResult>(`v1/sql${queryString({ sql })}`, { signal }),

  itemStatus: (signal?: AbortSignal) => request<ItemStatus>("v1/items/status", { signal }),
  items: (
    filter: { topic: string; where: string | undefined; limit: number },
    signal?: AbortSignal,
  ) => request<ItemList>(`v1/items${queryString({ ...filter, timeout: "1s" })}`, { signal }),
  bans: (filter: { prefix: string; limit: number }, signal?: AbortSignal) =>
    request<BanList>(`v1/bans${queryString(filter)}`, { signal }),
  queues: (signal?: AbortSignal) => request<QueueList>("v1/queues", { signal }),
  failedJobs: (group: string, signal?: AbortSignal) =>
    request<FailedList>(`v1/queues/${encode(group)}/failed`, { signal }),
  /** Without an id, these act on all failed jobs of the group. */
  retryJobs: (group: string, id?: string) =>
    request<Affected>(
      `v1/queues/${encode(group)}/retry${queryString(id ? { id } : { all: "true" })}`,
      { method: "POST" },
    ),
  discardJobs: (group: string, id?: string) =>
    request<Affected>(
      `v1/queues/${encode(group)}/failed${queryString(id ? { id } : { all: "true" })}`,
      { method: "DELETE" },
    ),
  journals: (signal?: AbortSignal) => request<Journal[]>("v1/journals", { signal }),
  lag: (signal?: AbortSignal) => request<Lag>("v1/lag", { signal }),
  mqttClients: (filter: { prefix: string; limit: number }, signal?: AbortSignal) =>
    request<MqttClientList>(`v1/mqtt/clients${queryString(filter)}`, { signal }),

  store: (signal?: AbortSignal) => request<StoreStatus>("v1/store", { signal }),
  keys: (page: { prefix: string; after: string; internal: boolean }, signal?: AbortSignal) =>
    request<KeyPage>(`v1/store/keys${queryString(page)}`, { signal, timeoutMs: STORE_TIMEOUT_MS }),
  value: (key: string, signal?: AbortSignal) =>
    request<ArrayBuffer>(keyPath(key), { signal, isBinary: true, timeoutMs: STORE_TIMEOUT_MS }),
  locks: (signal?: AbortSignal) => readStore<Lock[]>("v1/locks", { signal }),

  summaries: (zone: string, signal?: AbortSignal) =>
    request<Summary[]>(`v1/summaries${queryString({ zone })}`, { signal }),
  explain: (zone: string, sql: string, signal?: AbortSignal) =>
    request<ExplainResponse>("v1/explain", { method: "POST", body: { zone, sql }, signal }),
  installSummary: (summary: { zone: string; name: string; sql: string; seconds?: number }) =>
    request<undefined>("v1/summaries", { method: "PUT", body: summary }),
  removeSummary: (zone: string, name: string) =>
    request<undefined>(`v1/summaries${queryString({ zone, name })}`, { method: "DELETE" }),

  /** Sets attributes of the agent's own row; null removes one. */
  setAttributes: (attributes: Attributes) =>
    request<undefined>("v1/self", { method: "PATCH", body: attributes }),

  /** Publishes a message. `keep` is the number of messages retained for later subscribers. */
  publish: (
    topic: string,
    message: string,
    { keep, headers }: { keep?: number; headers?: Record<string, Json> } = {},
  ) =>
    request<undefined>(`v1/topics/${encode(topic)}${queryString({ keep })}`, {
      method: "POST",
      body: message,
      headers:
        headers && Object.keys(headers).length ? { "Spinglass-Headers": toAsciiJson(headers) } : {},
    }),

  /** Adds a topic to an open stream of events. */
  subscribe: (
    stream: string,
    name: string,
    wanted: { topic: string; where: string | undefined } & ({ after: string } | { buffered: true }),
  ) => request<undefined>(`v1/events/${stream}/${name}${queryString(wanted)}`, { method: "PUT" }),

  experiment: (signal?: AbortSignal) => request<Experiment>("v1/experiment", { signal }),
  updateExperiment: (settings: ExperimentSettings) =>
    request<undefined>("v1/experiment", { method: "PATCH", body: settings }),
};

/** Serialises to ASCII-only JSON, for use in an HTTP header. */
function toAsciiJson(value: unknown): string {
  return JSON.stringify(value).replace(
    /[^ -~]/g,
    (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}

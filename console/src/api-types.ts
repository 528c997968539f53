// Response types of the agent's API, as specified by /openapi.json.

import type { ExactNumber } from "./values";

export type Json =
  null | boolean | number | ExactNumber | string | Json[] | { [name: string]: Json };
export type Attributes = Record<string, Json>;

export interface Agent {
  id: string;
  name: string;
  region: string;
  address: string;
  members: number;
  version: string;
  /** Whether writes are allowed without a token. */
  open: boolean;
  /** Whether there is an experiment to show, as in a demo. */
  experiment: boolean;
}

/** The network path to another region, or to a zone that contains other regions. */
export interface Path {
  zone: string;
  /** In seconds; `null` until a member there has answered. */
  rtt: number | null;
  loss: number;
  /** In bytes per second; `null` if no data was sent lately. */
  rate: number | null;
  /** Whether the path has limited that rate. */
  full: boolean;
}

export interface Alarm {
  kind: string;
  says: string;
  /** The suggested fix, with commands in backticks. */
  advice: string;
  severe: boolean;
  since: string;
}

/** A row of a zone: an agent if the zone is a region, otherwise a zone below it. */
export interface Row {
  name: string;
  member?: string;
  /** Whether it is the agent itself, or contains it. */
  own: boolean;
  /** Seconds since the last update. */
  age: number;
  attributes: Attributes;
}

export interface ZoneResponse {
  path: string;
  region: boolean;
  rows: Row[];
  summary: Attributes;
  errors: string[];
  whole: boolean;
  /** Only for the zones of the agent's own path. */
  lost?: LostZone[];
}

/** A child zone in which no agent answers. */
export interface LostZone {
  path: string;
  machines: number;
  /** The name of its only machine, if known. */
  machine: string | null;
  since: string;
}

/** A machine in the local region that failed and has not recovered. */
export interface FailedMachine {
  name: string;
  zone: string;
  member: string;
  since: string;
  reason: string;
  attributes: Attributes;
}

/** The result of a host query, with its coverage. */
export interface HostsResponse {
  columns: string[];
  rows: Attributes[];
  whole: boolean;
  /** Seconds since the stalest row was updated. */
  age: number;
  asked: number;
  answered: number;
  silent: number;
  ruled_out: number;
  cut: boolean;
  /** Names the lost zones, whose machines are missing. */
  warning?: string;
  /** Hints, such as about a column that no machine has. */
  notices?: string[];
}

export type HistoryKind =
  | "joined"
  | "left"
  | "failed"
  | "restarted"
  | "doubtful"
  | "equivocated"
  | "false_summary"
  | "alarm"
  | "alarm_over"
  | "grew"
  | "shrank";

export interface HistoryEvent {
  at: string;
  kind: HistoryKind;
  zone: string;
  name: string;
  member?: string;
  detail?: string;
}

export interface History {
  /** The start of the retained history. */
  begins: string;
  /** Oldest first. */
  events: HistoryEvent[];
}

export type Series =
  | "messages_published"
  | "messages_delivered"
  | "received_bytes"
  | "sent_bytes"
  | "packets_lost"
  | "repairs_sent"
  | "load"
  | "memory_used";

export interface Charts {
  /** The sampling interval, in seconds. */
  every: number;
  /** The time of the last value. */
  ends: string;
  /** Oldest first; null where the agent has no value. */
  series: Partial<Record<Series, (number | null)[]>>;
}

export interface Member {
  id: string;
  address: string;
  region: string;
  sent_bytes: number;
  received_bytes: number;
  /** Seconds since the last packet was received from it; null if none arrived directly. */
  heard: number | null;
}

/** A group whose members get the same messages in the same order. */
export interface OrderedGroup {
  topic: string;
  members: string[];
  /** The voting replicas of its log. */
  keepers: string[];
  /** The member that orders messages. */
  sequencer: string;
  /** The position of the last message. */
  position: number;
  /** Committed log entries that this agent has not delivered yet. */
  lag: number;
  part: "member" | "follower" | "lent";
  /** Whether the group has lost its quorum. */
  paused: boolean;
}

export interface StoreStatus {
  availability:
    | "available"
    | "unused"
    | "starting"
    | "no_peers"
    | "too_few_agents"
    | "no_quorum"
    | "unreachable"
    | "stopped"
    | "denied"
    | "no_server";
  /** A description of the availability, with commands in backticks. */
  detail: string;
  /** Whether this agent has a replica. */
  replica: boolean;
  keepers: number;
  tolerated_failures: number;
  keeper_list: Keeper[];
  /** Known only with a replica. */
  size_bytes?: number;
  limit_bytes: number;
}

/** A voting replica of the store. */
export interface Keeper {
  id: string;
  name: string | null;
  role: "leader" | "follower";
  state: "healthy" | "failing" | "reachable" | "unreachable" | "unknown";
}

/** A key with the start of its value, in `text` or `hex`. */
export interface KeyPreview {
  key: string;
  revision: number;
  ttl?: number;
  /** The size of the whole value. */
  bytes: number;
  text?: string;
  hex?: string;
}

export interface KeyPage {
  keys: KeyPreview[];
  /** The number of keys in all pages. */
  total: number;
  more: boolean;
}

export interface Lock {
  name: string;
  /** A member id. */
  holder: string;
  fence: number;
  waiting: number;
}

export interface SqlResult {
  columns: string[];
  rows: Json[][];
  truncated: boolean;
  warnings: string[];
}

/** A service of the agent's region, or of a zone. */
export interface Service {
  name: string;
  instances: number;
  /** The number of instances available to new clients. */
  usable: number;
  /** How many of those have a check that warns. */
  warning?: number;
  tags: string[];
}

export interface Instance {
  service: string;
  agent: string;
  zone: string;
  address: string;
  state: "passing" | "warning" | "draining" | "failing";
  weight: number;
  tags: string[];
  /** Whether this agent routes clients to the instance. `why` gives the reason. */
  used: boolean;
  why: string;
}

export interface Topic {
  topic: string;
  subscribed: boolean;
  /** The fraction of the topic's messages that the agent subscribes to. */
  rating: number;
  senders: number;
  messages_published: number;
  bytes_published: number;
  messages_delivered: number;
  bytes_delivered: number;
  packets_received: number;
  bytes_received: number;
  packets_lost: number;
}

/** A message of a topic, with its details. */
export interface Message {
  topic: string | null;
  from: string;
  /** When it was published, by its sender's clock, if that is known. */
  time?: string | null;
  for_all: boolean;
  headers: Attributes;
  text?: string;
  /** The payload, if it is binary. */
  hex?: string;
}

/** An event of a subscription: its start, a message or a loss. */
export interface TopicUpdate {
  subscription: string;
  /** The position after which the subscription resumes. */
  id: string;
  message?: Message;
  /** An amount, such as `3 messages`. */
  missed?: string | null;
}

export interface Summary {
  name: string;
  /** Where it is installed; null if it is built in. */
  zone: string | null;
  sql: string;
  steps_per_row: number;
  seconds_left: number | null;
}

/** The cost of a summary function, and its result on a zone's rows. */
export interface ExplainResponse {
  zone: string;
  sql: string;
  inputs: string[];
  outputs: string[];
  steps_per_row: number;
  rows: number;
  steps: number;
  steps_max: number;
  bytes: number;
  bytes_max: number;
  yields: Attributes;
  errors: string[];
}

export interface ExperimentSettings {
  sleepers: number;
  asleep: number;
  loss: number;
}

export interface ExperimentSample {
  at: number;
  offered: number;
  healthy_least: number | null;
  healthy: number | null;
  sleeping: number | null;
  repairs: number;
  gaps: number;
}

export interface Experiment {
  members: number;
  sleepers: number;
  knobs: ExperimentSettings;
  most: ExperimentSettings;
  moments: ExperimentSample[];
}

export interface Item {
  topic: string;
  key: string;
  publisher: string;
  publisher_id: string;
  certified: string | null;
  /** In seconds, like `expires_in`. */
  age: number;
  expires_in: number;
  fields: Attributes;
}

export interface ItemList {
  complete: boolean;
  total: number;
  items: Item[];
}

export interface ItemStatus {
  items: number;
  bytes: number;
  followed: string[];
}

export interface Ban {
  rule: string;
  address: string;
  /** In seconds since 1970. */
  until: number;
  failures: number;
  machines: number;
  enforced: boolean;
  manual: boolean;
}

export interface BanList {
  running: boolean;
  total: number;
  bans: Ban[];
}

export interface MqttClient {
  id: string;
  user: string | null;
  address: string | null;
  version: string;
  transport: string;
  connected: boolean;
  since: number;
  subscriptions: number;
  queued: number;
  dropped: number;
}

export interface MqttClientList {
  running: boolean;
  total: number;
  clients: MqttClient[];
}

export interface Queue {
  group: string;
  topic: string;
  workers: number;
  backlog: number;
  waiting: number;
  running: number;
  failed: number;
  oldest: number | null;
}

/** A job on a queue group's failed list. It has either `text` or `hex`. */
export interface FailedJob {
  id: string;
  from: string;
  topic: string;
  attempts: number;
  reason: string;
  truncated: boolean;
  text?: string;
  hex?: string;
}

export interface FailedList {
  complete: boolean;
  jobs: FailedJob[];
}

/** The result of retrying or discarding failed jobs. */
export interface Affected {
  complete: boolean;
  jobs: number;
}

export interface QueueList {
  complete: boolean;
  queues: Queue[];
}

/** A named reader of a journal. */
export interface JournalReader {
  name: string;
  topics: string;
  next_offset: number;
  /** The offsets that it has not acknowledged. */
  lag: number;
  reading: boolean;
}

/** A journal. Its numbers are missing if no leader has answered. */
export interface Journal {
  level: string;
  available: boolean;
  tolerated_failures: number;
  holders: { id: string; name: string; state: string; lag_bytes: number }[];
  bytes?: number;
  bytes_max?: number;
  seconds?: number;
  readers: JournalReader[];
}

/** A subscription that reads from the agent's history of messages. */
export interface LagReader {
  /** The id of its member. */
  id: string;
  name: string | null;
  topics: string;
  /** What it has yet to fetch. */
  bytes: number;
  /** The age of the next message that it fetches. */
  seconds: number;
  state: "reading" | "paused" | "unleased" | "queued";
}

/** The agent's history of messages. */
export interface Lag {
  durable: boolean;
  bytes: number;
  bytes_max: number;
  /** The age of the oldest message. */
  seconds: number | null;
  seconds_max: number;
  /** What was published since the agent lost touch with its region. */
  undelivered_bytes: number;
  waits_for: "reader" | "young" | "disk" | null;
  /** The slowest first. */
  readers: LagReader[];
}

export interface Verdict {
  status: "ok" | "degraded" | "failing";
  /** The worst come first. */
  reasons: Reason[];
}

export interface Reason {
  status: "degraded" | "failing";
  subject: "members" | "store" | "services" | "alarm" | "agent";
  /** The service's name, the alarm's kind or the store's availability. */
  name: string | null;
  text: string;
  advice: string;
}

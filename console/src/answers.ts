// The agent's answers, as its description at /openapi.json has them.

export type Json = null | boolean | number | string | Json[] | { [name: string]: Json };
export type Attributes = Record<string, Json>;

export interface Agent {
  id: string;
  name: string;
  region: string;
  address: string;
  members: number;
  version: string;
  /** Whether changes need no token. */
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
  /** The remedy. Commands in it stand between backticks. */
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
  /** Seconds since the last news of it. */
  age: number;
  attributes: Attributes;
}

export interface ZoneAnswer {
  path: string;
  region: boolean;
  rows: Row[];
  summary: Attributes;
  errors: string[];
  whole: boolean;
}

/** A machine of the agent's region that failed and has not come back. */
export interface Down {
  name: string;
  zone: string;
  member: string;
  since: string;
  reason: string;
  attributes: Attributes;
}

/** Machines that a query found, and how far the answer reaches. */
export interface Hosts {
  columns: string[];
  rows: Attributes[];
  whole: boolean;
  /** Seconds since the last news of the oldest row. */
  age: number;
  asked: number;
  answered: number;
  silent: number;
  ruled_out: number;
  cut: boolean;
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
  /** The agent knows nothing of what happened before. */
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
  /** Seconds from one value to the next. */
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
  /** Seconds since the last packet from it; null if none has come directly. */
  heard: number | null;
}

/** A group whose members get the same messages in the same order. */
export interface OrderedGroup {
  topic: string;
  members: string[];
  /** The members that keep its log. */
  keepers: string[];
  /** The member that orders messages. */
  sequencer: string;
  /** The place of the last message. */
  position: number;
  /** Settled entries of the log that this agent has not delivered yet. */
  lag: number;
  part: "member" | "follower" | "lent";
  /** Too few members hear each other. */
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
  /** The availability in words. Commands in it stand between backticks. */
  detail: string;
  /** Whether this agent has a replica. */
  replica: boolean;
  keepers: number;
  tolerated_failures: number;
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
  /** Those that new clients may use. */
  usable: number;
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
  /** Whether clients at this agent are sent there, and why. */
  used: boolean;
  why: string;
}

export interface Topic {
  topic: string;
  subscribed: boolean;
  /** The share of its messages that the agent takes. */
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
  for_all: boolean;
  headers: Attributes;
  text?: string;
  /** The content, if it is no text. */
  hex?: string;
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
export interface Explained {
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

export interface Knobs {
  sleepers: number;
  asleep: number;
  loss: number;
}

export interface Moment {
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
  knobs: Knobs;
  most: Knobs;
  moments: Moment[];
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

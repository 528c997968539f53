// A simulated fleet, as one agent sees it. It uses wall-clock time, so pages display it normally.

import type {
  Alarm,
  Attributes,
  FailedMachine,
  HistoryEvent,
  HistoryKind,
  Row,
  ZoneResponse,
} from "../src/api-types";

/** Region path, machine name prefix, and machine count in a fleet of 1,000. */
const REGIONS: readonly [string, string, number][] = [
  ["/eu/frankfurt", "fra", 78],
  ["/eu/paris", "par", 58],
  ["/eu/london", "lon", 53],
  ["/eu/dublin", "dub", 41],
  ["/eu/stockholm", "sto", 33],
  ["/eu/milan", "mil", 26],
  ["/eu/madrid", "mad", 22],
  ["/eu/warsaw", "war", 18],
  ["/eu/zurich", "zrh", 14],
  ["/na/virginia", "vir", 98],
  ["/na/ohio", "ohi", 66],
  ["/na/oregon", "ore", 62],
  ["/na/california", "cal", 46],
  ["/na/texas", "tex", 38],
  ["/na/montreal", "mon", 24],
  ["/asia/tokyo", "tok", 55],
  ["/asia/singapore", "sin", 43],
  ["/asia/mumbai", "mum", 36],
  ["/asia/seoul", "seo", 32],
  ["/asia/hongkong", "hkg", 21],
  ["/asia/osaka", "osa", 17],
  ["/asia/jakarta", "jak", 12],
  ["/sa/saopaulo", "sao", 24],
  ["/sa/santiago", "scl", 9],
  ["/oc/sydney", "syd", 27],
  ["/oc/melbourne", "mel", 13],
  ["/af/capetown", "cpt", 11],
  ["/af/lagos", "los", 5],
  ["/me/bahrain", "bah", 10],
  ["/me/dubai", "dxb", 8],
];
/** Fleets up to this size use a simple layout of at most two regions. */
const SMALL_FLEET_MAX = 12;
const GIB = 1024 ** 3;
const HOUR_MS = 3_600_000;

/** A deterministic pseudorandom number generator. */
function seededRandom(seed: number): () => number {
  let state = seed;
  return () => {
    // A linear congruential generator; its high bits are good enough here.
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return state / 2 ** 32;
  };
}

export interface Host {
  name: string;
  zone: string;
  member: string;
  attributes: Attributes;
  /** The mean load, as a fraction of the cores. */
  baseLoad: number;
}

export class Fleet {
  readonly startedAt = new Date(Date.now() - HOUR_MS);
  readonly hosts = new Map<string, Host>();
  readonly own: Host;
  readonly history: HistoryEvent[] = [];
  readonly down: FailedMachine[] = [];
  readonly alarms: Alarm[] = [];
  /** Failure counts of remote regions; the agent does not know the machines' names. */
  private readonly remoteFailures = new Map<string, number>();
  private readonly random = seededRandom(7);
  /** Stops loads from changing. */
  isLoadFrozen = false;
  /** Called when rows have changed, and with each event for the log. */
  onChange: (event?: HistoryEvent) => void = () => undefined;

  constructor(machines: number) {
    const regions = layout(machines);
    for (const { path, names } of regions) {
      const baseLoad = path === "/asia/tokyo" ? 0.78 : 0.15 + 0.35 * this.random();
      for (const name of names) this.addHost(path, name, baseLoad);
    }
    const [own] = this.hosts.values();
    if (!own) throw new Error("a fleet has at least one machine");
    this.own = own;
    if (machines > SMALL_FLEET_MAX) this.seedIncidents();
    else this.seedJoins(machines);
  }

  /** All machines in a zone, recursively. */
  hostsIn(zone: string): Host[] {
    return [...this.hosts.values()].filter(
      (host) => zone === "/" || host.zone === zone || host.zone.startsWith(`${zone}/`),
    );
  }

  /** Adds a machine whose agent has no `--name`. */
  joinUnnamed(hostname: string): void {
    const host = this.addHost(
      this.own.zone,
      (this.hosts.size + 1).toString(16).padStart(8, "0"),
      0.2,
    );
    host.attributes.hostname = hostname;
    this.recordEvent("joined", host, new Date(), "");
  }

  private addHost(zone: string, name: string, baseLoad: number): Host {
    const ordinal = this.hosts.size + 1;
    const cpus = [8, 16, 16, 32][Math.floor(4 * this.random())] ?? 16;
    const host: Host = {
      name,
      zone,
      baseLoad: Math.min(0.95, Math.max(0.03, baseLoad + 0.25 * (this.random() - 0.5))),
      member: ordinal.toString(16).padStart(8, "0") + "d30258d5aec50a2d04da6607",
      attributes: {
        id: name,
        zone,
        agent: `spinglass ${ordinal % 14 === 5 ? "0.1.0" : "0.2.0"}`,
        arch: "x86_64",
        depth: 0,
        nmembers: 1,
        booted: Math.floor(Date.now() / 1000) - Math.floor(60 * 86_400 * this.random()),
        cpus,
        contacts: [
          `10.${20 + Math.floor(ordinal / 65_000)}.${Math.floor(ordinal / 250) % 256}.${(ordinal % 250) + 1}:7710`,
        ],
        hostname: name,
        kernel: "6.1.0-31-amd64",
        load: 0,
        os: "Linux (Debian GNU/Linux 12)",
        memory: (cpus * 4 - 0.5) * GIB,
        memory_used: Math.round(50 * Math.min(0.95, 0.35 + 0.4 * this.random())) / 50,
        role: ["web", "web", "db", "cache"][ordinal % 4] ?? "web",
        rack: `${"abcdef"[ordinal % 6] ?? "a"}${(ordinal % 9) + 1}`,
      },
    };
    host.attributes.load = this.loadOf(host);
    this.hosts.set(`${zone}/${name}`, host);
    return host;
  }

  private loadOf({ baseLoad, attributes }: Host): number {
    const share = Math.max(0.01, baseLoad + 0.12 * (this.random() - 0.5));
    return Math.round(10 * share * Number(attributes.cpus)) / 10;
  }

  /** Advances the simulation by one second, changing the load of some machines. */
  tick(): void {
    if (this.isLoadFrozen) return;
    for (const host of this.hosts.values()) {
      if (this.random() < 0.1) host.attributes.load = this.loadOf(host);
    }
    this.onChange();
  }

  /** Triggers a random membership event. */
  injectRandomEvent(): void {
    const pick = <T>(items: readonly T[]): T | undefined =>
      items[Math.floor(items.length * this.random())];
    const running = this.hostsIn(this.own.zone).filter((host) => host !== this.own);
    const chance = this.random();
    const [first] = this.down;
    if (first && chance < 0.35) this.recover(first.name);
    else if (chance < 0.6) this.fail(pick(running)?.name ?? "");
    else if (chance < 0.85) this.restart(pick(running)?.name ?? "");
    else this.join(this.own.zone);
  }

  /** Fails a machine. Returns false if it is unknown or is the agent's own. */
  fail(name: string, at = new Date()): boolean {
    const host = [...this.hosts.values()].find((candidate) => candidate.name === name);
    if (!host || host === this.own) return false;
    const { zone, member, attributes } = host;
    this.hosts.delete(`${zone}/${name}`);
    if (zone === this.own.zone) {
      this.down.push({ name, zone, member, since: at.toISOString(), reason: "failed", attributes });
      this.recordEvent("failed", host, at, "it does not respond");
    } else {
      this.remoteFailures.set(zone, (this.remoteFailures.get(zone) ?? 0) + 1);
      this.recordEvent("shrank", { ...host, name: zone }, at, "1");
    }
    return true;
  }

  recover(name: string): boolean {
    const index = this.down.findIndex((machine) => machine.name === name);
    const [found] = index < 0 ? [] : this.down.splice(index, 1);
    if (!found) return false;
    this.recordEvent(
      "joined",
      this.addHost(found.zone, found.name, 0.3),
      new Date(),
      "it was down",
    );
    return true;
  }

  restart(name: string, at = new Date()): boolean {
    const host = [...this.hosts.values()].find((candidate) => candidate.name === name);
    if (!host) return false;
    host.attributes.booted = Math.floor(at.getTime() / 1000);
    this.recordEvent("restarted", host, at, "");
    return true;
  }

  join(zone: string, at = new Date()): Host {
    const prefix = this.hostsIn(zone)[0]?.name.replace(/\d+$/, "") ?? "new-";
    const host = this.addHost(zone, `${prefix}${900 + this.hosts.size}`, 0.2);
    this.recordEvent("joined", host, at, "");
    return host;
  }

  /** Raises or clears the clock skew alarm. */
  setAlarm(isOn: boolean, at = new Date()): void {
    const [previous] = this.alarms.splice(0);
    const message =
      "this machine's clock is 14 s behind that of most neighbours, so what this member issues is dated by theirs";
    if (!isOn) {
      if (previous) this.recordEvent("alarm_over", this.own, at, previous.says);
      return;
    }
    const advice = "set it, and keep it right by NTP: `timedatectl set-ntp true`";
    this.alarms.push({
      kind: "clock",
      says: message,
      advice,
      severe: false,
      since: at.toISOString(),
    });
    this.recordEvent("alarm", this.own, at, message);
  }

  private recordEvent(
    kind: HistoryKind,
    { name, zone, member }: Host,
    at: Date,
    detail: string,
  ): void {
    const event: HistoryEvent = {
      at: at.toISOString(),
      kind,
      zone,
      name,
      member,
      ...(detail !== "" && { detail }),
    };
    this.history.push(event);
    this.history.sort((a, b) => a.at.localeCompare(b.at));
    this.onChange(event);
  }

  private seedIncidents(): void {
    const ago = (minutes: number): Date => new Date(Date.now() - 60_000 * minutes);
    const local = this.hostsIn(this.own.zone);
    const name = (index: number): string => local[index]?.name ?? "";
    this.restart(name(6), ago(57));
    this.recordEvent("left", { ...this.own, name: "fra-099" }, ago(45), "it shut down cleanly");
    this.recordEvent("grew", { ...this.own, name: "/na" }, ago(36), "4");
    for (const index of [8, 9, 10, 11, 12]) this.restart(name(index), ago(19.5 - index / 100));
    this.setAlarm(true, ago(14));
    this.fail(name(16), ago(12.03));
    this.fail(name(30), ago(12));
    const [first, second, third, doubtful] = this.hostsIn("/na/ohio");
    for (const host of [first, second, third])
      if (host && doubtful) host.attributes.unheard = [doubtful.name];
  }

  private seedJoins(machines: number): void {
    this.startedAt.setTime(Date.now() - 22 * 60_000);
    const step = 20 / machines;
    [...this.hosts.values()].forEach((host, index) =>
      this.recordEvent(
        "joined",
        host,
        new Date(this.startedAt.getTime() + 60_000 * (step * index + 0.01)),
        "",
      ),
    );
  }

  /** The API response for a zone; undefined if the zone does not exist. */
  zone(path: string): ZoneResponse | undefined {
    const hosts = this.hostsIn(path);
    if (!hosts.length) return undefined;
    const isRegion = hosts.some((host) => host.zone === path);
    const start = path === "/" ? 1 : path.length + 1;
    const names = new Set(hosts.map((host) => host.zone.slice(start).split("/")[0] ?? ""));
    const rows = isRegion
      ? hosts.map((host) => this.row(host))
      : [...names].sort().map((name): Row => {
          const child = `${path === "/" ? "" : path}/${name}`;
          const isOwn = this.own.zone === child || this.own.zone.startsWith(`${child}/`);
          return { name, own: isOwn, age: 3, attributes: this.summary(child) };
        });
    return { path, region: isRegion, rows, summary: this.summary(path), errors: [], whole: true };
  }

  private row(host: Host): Row {
    const { zone: _, ...attributes } = host.attributes;
    const age = host === this.own ? 0 : Math.round(10 * Math.random()) / 2;
    return { name: host.name, member: host.member, own: host === this.own, age, attributes };
  }

  /** What the functions `core` and `fleet` yield for a zone. */
  private summary(path: string): Attributes {
    const hosts = this.hostsIn(path);
    const sum = (select: (attributes: Attributes) => number): number =>
      hosts.reduce((all, host) => all + select(host.attributes), 0);
    const memory = sum((attributes) => Number(attributes.memory));
    const remoteFailures = [...this.remoteFailures].filter(
      ([zone]) => path === "/" || `${zone}/`.startsWith(`${path}/`),
    );
    const isOwn = path === "/" || `${this.own.zone}/`.startsWith(`${path}/`);
    const levels =
      Math.max(...hosts.map((host) => host.zone.split("/").length))
      - (path === "/" ? 1 : path.split("/").length);
    return {
      id: path.slice(path.lastIndexOf("/") + 1),
      depth: levels + 1,
      nmembers: hosts.length,
      contacts: hosts.slice(0, 3).flatMap((host) => host.attributes.contacts ?? []),
      fleet_down:
        remoteFailures.reduce((all, [, count]) => all + count, 0) + (isOwn ? this.down.length : 0),
      fleet_alarms: isOwn && this.alarms.length ? 1 : 0,
      fleet_cpus: sum((attributes) => Number(attributes.cpus)),
      fleet_load: sum((attributes) => Number(attributes.load)),
      fleet_memory: memory,
      fleet_memory_used:
        sum((attributes) => Number(attributes.memory) * Number(attributes.memory_used)) / memory,
    };
  }
}

/** Spreads machines over regions. */
function layout(machines: number): { path: string; names: string[] }[] {
  const numberedNames = (prefix: string, count: number): string[] =>
    Array.from({ length: count }, (_, index) => `${prefix}${index + 1}`);
  if (machines <= SMALL_FLEET_MAX) {
    const local = Math.ceil((2 * machines) / 3);
    // With five, one region is directly below the root.
    return [
      { path: machines === 5 ? "/usa" : "/eu/paris", names: numberedNames("web-", local) },
      {
        path: machines === 5 ? "/eu/paris" : "/na/ohio",
        names: numberedNames("db-", machines - local),
      },
    ].filter((item) => item.names.length);
  }
  const exact = REGIONS.map(([path, prefix, weight]) => ({
    path,
    prefix,
    count: Math.floor((weight * machines) / 1000),
  }));
  const missing = machines - exact.reduce((sum, item) => sum + item.count, 0);
  return exact
    .map(({ path, prefix, count }, index) => ({
      path,
      names: numberedNames(`${prefix}-`, count + (index < missing ? 1 : 0)).map((name) =>
        name.replace(/\d+$/, (digits) => digits.padStart(3, "0")),
      ),
    }))
    .filter((item) => item.names.length);
}

// A simulated fleet, with the state that an agent knows of it. All times are real, so pages show
// them as usual.

import type {
  Alarm,
  Attributes,
  Down,
  HistoryEvent,
  HistoryKind,
  Row,
  ZoneAnswer,
} from "../src/answers";

/** Regions with the beginning of their machines' names, and their machines in a fleet of 1,000. */
const WORLD: readonly [string, string, number][] = [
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
/** Up to this number of machines a fleet is one of a few hand-named ones. */
const SMALL = 12;
const GIB = 1024 ** 3;
const HOUR_MS = 3_600_000;

/** Numbers that look random and are the same at each start. */
function dice(seed: number): () => number {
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
  /** The load, as a share of its cores, about which it varies. */
  usual: number;
}

export class Fleet {
  readonly begins = new Date(Date.now() - HOUR_MS);
  readonly hosts = new Map<string, Host>();
  readonly own: Host;
  readonly history: HistoryEvent[] = [];
  readonly down: Down[] = [];
  readonly alarms: Alarm[] = [];
  /** Failures in other regions, of which agents here know only the number. */
  private readonly downElsewhere = new Map<string, number>();
  private readonly dice = dice(7);
  /** No machine's load changes. */
  isStill = false;
  /** Called when rows have changed, and with each event for the log. */
  onChange: (event?: HistoryEvent) => void = () => undefined;

  constructor(machines: number) {
    const regions = layout(machines);
    for (const { path, names } of regions) {
      const usual = path === "/asia/tokyo" ? 0.78 : 0.15 + 0.35 * this.dice();
      for (const name of names) this.start(path, name, usual);
    }
    const [own] = this.hosts.values();
    if (!own) throw new Error("a fleet has at least one machine");
    this.own = own;
    if (machines > SMALL) this.rememberTroubles();
    else this.rememberBeginning(machines);
  }

  /** The machines of a region, and all others below a zone. */
  within(zone: string): Host[] {
    return [...this.hosts.values()].filter(
      (it) => zone === "/" || it.zone === zone || it.zone.startsWith(`${zone}/`),
    );
  }

  /** Adds a machine whose agent has no `--name`. */
  joinUnnamed(hostname: string): void {
    const host = this.start(
      this.own.zone,
      (this.hosts.size + 1).toString(16).padStart(8, "0"),
      0.2,
    );
    host.attributes.hostname = hostname;
    this.tell("joined", host, new Date(), "");
  }

  private start(zone: string, name: string, usual: number): Host {
    const at = this.hosts.size + 1;
    const cpus = [8, 16, 16, 32][Math.floor(4 * this.dice())] ?? 16;
    const host: Host = {
      name,
      zone,
      usual: Math.min(0.95, Math.max(0.03, usual + 0.25 * (this.dice() - 0.5))),
      member: at.toString(16).padStart(8, "0") + "d30258d5aec50a2d04da6607",
      attributes: {
        id: name,
        zone,
        agent: `spinglass ${at % 14 === 5 ? "0.1.0" : "0.2.0"}`,
        arch: "x86_64",
        depth: 0,
        nmembers: 1,
        booted: Math.floor(Date.now() / 1000) - Math.floor(60 * 86_400 * this.dice()),
        cpus,
        contacts: [
          `10.${20 + Math.floor(at / 65_000)}.${Math.floor(at / 250) % 256}.${(at % 250) + 1}:7710`,
        ],
        hostname: name,
        kernel: "6.1.0-31-amd64",
        load: 0,
        os: "Linux (Debian GNU/Linux 12)",
        memory: (cpus * 4 - 0.5) * GIB,
        memory_used: Math.round(50 * Math.min(0.95, 0.35 + 0.4 * this.dice())) / 50,
        role: ["web", "web", "db", "cache"][at % 4] ?? "web",
        rack: `${"abcdef"[at % 6] ?? "a"}${(at % 9) + 1}`,
      },
    };
    host.attributes.load = this.loadOf(host);
    this.hosts.set(`${zone}/${name}`, host);
    return host;
  }

  private loadOf({ usual, attributes }: Host): number {
    const share = Math.max(0.01, usual + 0.12 * (this.dice() - 0.5));
    return Math.round(10 * share * Number(attributes.cpus)) / 10;
  }

  /** Lets a second pass: some machines have another load. */
  tick(): void {
    if (this.isStill) return;
    for (const host of this.hosts.values()) {
      if (this.dice() < 0.1) host.attributes.load = this.loadOf(host);
    }
    this.onChange();
  }

  /** Lets something happen that the log tells. */
  happen(): void {
    const pick = <T>(items: readonly T[]): T | undefined =>
      items[Math.floor(items.length * this.dice())];
    const running = this.within(this.own.zone).filter((it) => it !== this.own);
    const chance = this.dice();
    const [first] = this.down;
    if (first && chance < 0.35) this.comeBack(first.name);
    else if (chance < 0.6) this.fail(pick(running)?.name ?? "");
    else if (chance < 0.85) this.restart(pick(running)?.name ?? "");
    else this.join(this.own.zone);
  }

  /** A machine fails; returns whether there is one of this name. */
  fail(name: string, at = new Date()): boolean {
    const host = [...this.hosts.values()].find((it) => it.name === name);
    if (!host || host === this.own) return false;
    const { zone, member, attributes } = host;
    this.hosts.delete(`${zone}/${name}`);
    if (zone === this.own.zone) {
      this.down.push({ name, zone, member, since: at.toISOString(), reason: "failed", attributes });
      this.tell("failed", host, at, "no machine hears it");
    } else {
      this.downElsewhere.set(zone, (this.downElsewhere.get(zone) ?? 0) + 1);
      this.tell("shrank", { ...host, name: zone }, at, "1");
    }
    return true;
  }

  comeBack(name: string): boolean {
    const at = this.down.findIndex((it) => it.name === name);
    const [found] = at < 0 ? [] : this.down.splice(at, 1);
    if (!found) return false;
    this.tell("joined", this.start(found.zone, found.name, 0.3), new Date(), "it was down");
    return true;
  }

  restart(name: string, at = new Date()): boolean {
    const host = [...this.hosts.values()].find((it) => it.name === name);
    if (!host) return false;
    host.attributes.booted = Math.floor(at.getTime() / 1000);
    this.tell("restarted", host, at, "");
    return true;
  }

  join(zone: string, at = new Date()): Host {
    const prefix = this.within(zone)[0]?.name.replace(/\d+$/, "") ?? "new-";
    const host = this.start(zone, `${prefix}${900 + this.hosts.size}`, 0.2);
    this.tell("joined", host, at, "");
    return host;
  }

  /** Raises the alarm about a wrong clock, or ends it. */
  alarm(isOn: boolean, at = new Date()): void {
    const [former] = this.alarms.splice(0);
    const says =
      "this machine's clock is 14 s behind that of most neighbours, so what this member issues is dated by theirs";
    if (!isOn) {
      if (former) this.tell("alarm_over", this.own, at, former.says);
      return;
    }
    const advice = "set it, and keep it right by NTP: `timedatectl set-ntp true`";
    this.alarms.push({ kind: "clock", says, advice, severe: false, since: at.toISOString() });
    this.tell("alarm", this.own, at, says);
  }

  private tell(kind: HistoryKind, { name, zone, member }: Host, at: Date, detail: string): void {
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

  private rememberTroubles(): void {
    const ago = (minutes: number): Date => new Date(Date.now() - 60_000 * minutes);
    const near = this.within(this.own.zone);
    const name = (at: number): string => near[at]?.name ?? "";
    this.restart(name(6), ago(57));
    this.tell("left", { ...this.own, name: "fra-099" }, ago(45), "it said good-bye");
    this.tell("grew", { ...this.own, name: "/na" }, ago(36), "4");
    for (const at of [8, 9, 10, 11, 12]) this.restart(name(at), ago(19.5 - at / 100));
    this.alarm(true, ago(14));
    this.fail(name(16), ago(12.03));
    this.fail(name(30), ago(12));
    const [witness, other, third, doubtful] = this.within("/na/ohio");
    for (const it of [witness, other, third])
      if (it && doubtful) it.attributes.unheard = [doubtful.name];
  }

  private rememberBeginning(machines: number): void {
    this.begins.setTime(Date.now() - 22 * 60_000);
    const step = 20 / machines;
    [...this.hosts.values()].forEach((host, at) =>
      this.tell("joined", host, new Date(this.begins.getTime() + 60_000 * (step * at + 0.01)), ""),
    );
  }

  /** The answer about a zone, as an agent gives it; undefined if there is none. */
  zone(path: string): ZoneAnswer | undefined {
    const hosts = this.within(path);
    if (!hosts.length) return undefined;
    const isRegion = hosts.some((it) => it.zone === path);
    const start = path === "/" ? 1 : path.length + 1;
    const names = new Set(hosts.map((it) => it.zone.slice(start).split("/")[0] ?? ""));
    const rows = isRegion
      ? hosts.map((it) => this.row(it))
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
    const hosts = this.within(path);
    const sum = (of: (it: Attributes) => number): number =>
      hosts.reduce((all, it) => all + of(it.attributes), 0);
    const memory = sum((it) => Number(it.memory));
    const elsewhere = [...this.downElsewhere].filter(
      ([zone]) => path === "/" || `${zone}/`.startsWith(`${path}/`),
    );
    const isOwn = path === "/" || `${this.own.zone}/`.startsWith(`${path}/`);
    const levels =
      Math.max(...hosts.map((it) => it.zone.split("/").length))
      - (path === "/" ? 1 : path.split("/").length);
    return {
      id: path.slice(path.lastIndexOf("/") + 1),
      depth: levels + 1,
      nmembers: hosts.length,
      contacts: hosts.slice(0, 3).flatMap((it) => it.attributes.contacts ?? []),
      fleet_down:
        elsewhere.reduce((all, [, number]) => all + number, 0) + (isOwn ? this.down.length : 0),
      fleet_alarms: isOwn && this.alarms.length ? 1 : 0,
      fleet_cpus: sum((it) => Number(it.cpus)),
      fleet_load: sum((it) => Number(it.load)),
      fleet_memory: memory,
      fleet_memory_used: sum((it) => Number(it.memory) * Number(it.memory_used)) / memory,
    };
  }
}

/** Spreads machines over regions. */
function layout(machines: number): { path: string; names: string[] }[] {
  const several = (prefix: string, number: number): string[] =>
    Array.from({ length: number }, (_, at) => `${prefix}${at + 1}`);
  if (machines <= SMALL) {
    const near = Math.ceil((2 * machines) / 3);
    // With five, one region is directly below the root.
    return [
      { path: machines === 5 ? "/usa" : "/eu/paris", names: several("web-", near) },
      { path: machines === 5 ? "/eu/paris" : "/na/ohio", names: several("db-", machines - near) },
    ].filter((it) => it.names.length);
  }
  const exact = WORLD.map(([path, prefix, weight]) => ({
    path,
    prefix,
    number: Math.floor((weight * machines) / 1000),
  }));
  const missing = machines - exact.reduce((sum, it) => sum + it.number, 0);
  return exact
    .map(({ path, prefix, number }, at) => ({
      path,
      names: several(`${prefix}-`, number + (at < missing ? 1 : 0)).map((name) =>
        name.replace(/\d+$/, (digits) => digits.padStart(3, "0")),
      ),
    }))
    .filter((it) => it.names.length);
}

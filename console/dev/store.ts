// A simulated store. Like the real one, it is created by the first read of the locks.

import type { KeyPage, Lock, SqlResult, StoreStatus } from "../src/api-types";
import type { Fleet } from "./fleet";
import { SqlError } from "./sql";

const PAGE_KEYS = 200;
const PREVIEW_BYTES = 128;
const DETAILS = {
  available: "the store is available",
  unused: "the store is not in use: the first call creates it",
  no_quorum: "the store has no quorum: start its keepers, or see `spinglass kv recover`",
};
const VALUES = new Map<string, string | Buffer>([
  ["&partitions/api", "plan"],
  ["config/banner", "<b>Closed on Sunday</b>"],
  ["config/large", "€".repeat(300_000)],
  ["config/seed", Buffer.from([0xff, 0x00, 0x7f])],
  ...Array.from({ length: 300 }, (_, index): [string, string] => [`jobs/${100 + index}`, "queued"]),
]);

export class SimulatedStore {
  private availability: keyof typeof DETAILS = "available";

  constructor(private readonly fleet: Fleet) {}

  /** Returns false if there is no such availability. */
  setAvailability(availability: string): boolean {
    if (!(availability in DETAILS)) return false;
    this.availability = availability as keyof typeof DETAILS;
    return true;
  }

  status(): StoreStatus {
    const { availability } = this;
    return {
      availability,
      detail: DETAILS[availability],
      replica: true,
      keepers: 3,
      tolerated_failures: 1,
      keeper_list: [...this.fleet.hosts.values()]
        .slice(0, 3)
        .map(({ member, name }, index) => ({
          id: member,
          name,
          role: index ? "follower" : "leader",
          state: "healthy",
        })),
      size_bytes: 910_000,
      limit_bytes: 64 << 20,
    };
  }

  keys(query: URLSearchParams): KeyPage {
    const prefix = query.get("prefix") ?? "";
    const withInternal = prefix !== "" || query.get("internal") === "true";
    const all = [...VALUES].filter(
      ([key]) => key.startsWith(prefix) && (withInternal || !key.startsWith("&")),
    );
    const rest = all.filter(([key]) => key > (query.get("after") ?? ""));
    const keys = rest
      .slice(0, PAGE_KEYS)
      .map(([key, value]) => ({
        key,
        revision: 17,
        bytes: Buffer.byteLength(value),
        ...(typeof value === "string"
          ? { text: value.slice(0, PREVIEW_BYTES) }
          : { hex: value.toString("hex") }),
      }));
    return { keys, total: all.length, more: rest.length > PAGE_KEYS };
  }

  value(key: string): string | Buffer | undefined {
    return VALUES.get(key);
  }

  /** The holder is the last machine, which in a large fleet is in another region. */
  locks(): Lock[] {
    this.ensureCreated();
    const holder = [...this.fleet.hosts.values()].at(-1)?.member ?? "";
    return [{ name: "backup", holder, fence: 1180, waiting: 2 }];
  }

  /** Knows only the catalogue and `kv`, and returns all their rows. */
  sql(sql: string): SqlResult {
    const [, table = ""] = /\bfrom\s+([\w.]+)/i.exec(sql) ?? [];
    const [columns, notes] = [["key", "revision"], { truncated: false, warnings: [] }];
    if (table === "kv")
      return { columns, rows: [...VALUES.keys()].map((item) => [item, 17]), ...notes };
    if (table !== "information_schema.columns") throw new SqlError(`no such table: ${table}`);
    return {
      columns: ["table_name", "column_name"],
      rows: columns.map((column) => ["kv", column]),
      ...notes,
    };
  }

  private ensureCreated(): void {
    if (this.availability === "unused") this.availability = "available";
  }
}

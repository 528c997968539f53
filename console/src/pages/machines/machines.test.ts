import assert from "node:assert/strict";
import { test } from "node:test";
import { Fleet } from "../../../dev/fleet";
import { SqlError, queryHosts } from "../../../dev/sql";
import { shellQuote } from "../../components/command";
import { runningMachine, asText, type Machine, type Zone } from "../../fleet/model";
import { mergeRows } from "./merge";
import { attributeRows, formatAttribute } from "./attributes";
import { parseFilter } from "./filter";
import { machineTimeline } from "./events";
import { endOfPage } from "./listing";
import { usageHistory, recordUsage } from "./usage-history";

const fleet = new Fleet(1000);
const ALL = fleet.hostsIn("/").map((host) => host.attributes);
const machines = ALL.map((row) => runningMachine(asText(row.zone) ?? "", row));

/** The names matched by the filter's SQL. */
function queryNames(input: string): unknown[] {
  const { sql } = parseFilter(input);
  const where = sql === undefined ? "" : ` WHERE ${sql}`;
  return queryHosts(`SELECT id FROM hosts${where}`, ALL).rows.map((row) => row.id);
}

test("server-side and client-side filters agree", () => {
  for (const [input, min] of [
    ["", 998],
    ["FRA-0", 70],
    ["fra tokyo", 0],
    ["/eu/ role=db", 50],
    ["region=/eu/paris name!=par-001", 57],
    ["cpus=16", 300],
    ["cpus != 16", 300],
    ["load > 4 role = db", 10],
    ["load<=0.5", 1],
    ["version=0.1.0", 50],
    ["nothing=here", 0],
    ["nothing!=here", 998],
  ] as const) {
    const { matches } = parseFilter(input);
    const localMatches = machines
      .filter((machine) => matches?.(machine))
      .map((machine) => machine.name);
    assert.deepEqual(queryNames(input), localMatches, input);
    assert.ok(
      localMatches.length >= min && (min > 0 || localMatches.length === 0),
      `${input}: ${localMatches.length}`,
    );
  }
});

test("anything else is a condition in SQL", () => {
  assert.ok(queryNames("role = 'db' AND cpus > 8").length > 50);
  assert.equal(queryNames("load > cpus").length, 0);
  for (const input of ["load >", "it's", "load > 4)"])
    assert.throws(() => queryNames(input), SqlError);
  const { sql, matches } = parseFilter("load > 4 AND up -- and a comment");
  assert.equal(sql, "(load > 4 AND up -- and a comment\n)");
  assert.equal(matches, undefined, "only agents understand it");
});

test("machines that are not up come first, and each once", () => {
  const [a, b, c] = machines;
  assert.ok(a && b && c);
  const down: Machine = { ...b, state: "down", member: "1" };
  const gone: Machine = { ...c, name: "gone", state: "down", member: "2" };
  const options = { matches: () => true, state: undefined, isSorted: false };
  const names = (all: readonly Machine[]): string[] => all.map((machine) => machine.name);
  assert.deepEqual(names(mergeRows([a, b, c, a], [down, gone], options)), [
    b.name,
    "gone",
    a.name,
    c.name,
  ]);
  assert.deepEqual(names(mergeRows([a, b], [down, gone], { ...options, matches: undefined })), [
    b.name,
    a.name,
  ]);
  assert.deepEqual(names(mergeRows([a, b], [down], { ...options, state: "up" })), [a.name]);
});

test("attributes have titles and units", () => {
  const rows = attributeRows({ ...ALL[0], load: 3, "&topics": "x'00'", tags: ["a", "b"] });
  const values = Object.fromEntries(rows.map((row) => [row.title, row.value]));
  assert.deepEqual(Object.keys(values).slice(0, 4), ["rack", "role", "tags", "CPUs"]);
  assert.equal(values.System, "Debian 12");
  assert.equal(values.tags, '["a","b"]');
  assert.match(values.Memory ?? "", /^\d+\.5\u00a0GiB$/);
  assert.equal(formatAttribute("doc", `object:${"0a".repeat(16)}:2048`), "file of 2.0\u00a0KiB");
  assert.equal(formatAttribute("doc", "object:none"), "object:none");
});

test("untrusted names are quoted as one shell argument", () => {
  assert.equal(shellQuote("fra-017"), "fra-017");
  assert.equal(shellQuote("it's; rm -rf ~"), "'it'\\''s; rm -rf ~'");
  assert.equal(shellQuote("-x"), "'-x'");
});

test("a machine's timeline omits its name", () => {
  const [last, first] = machineTimeline({ name: "fra-017", zone: "/eu/frankfurt" }, [
    { at: "2026-12-24T13:00:00Z", kind: "restarted", zone: "/eu/frankfurt", name: "fra-017" },
    { at: "2026-12-24T13:30:00Z", kind: "failed", zone: "/eu/frankfurt", name: "fra-018" },
    {
      at: "2026-12-24T14:00:00Z",
      kind: "failed",
      zone: "/eu/frankfurt",
      name: "fra-017",
      detail: "no machine hears it",
    },
  ]);
  assert.deepEqual([last?.title, last?.detail], [["Went down"], "No machine hears it"]);
  assert.deepEqual([first?.title, first?.detail], [["Restarted"], undefined]);
});

test("a machine's usage history has a value for each step, and gaps", () => {
  const [machine] = machines;
  assert.ok(machine);
  const recordAt = (seconds: number, load: number): void =>
    recordUsage([{ ...machine, attributes: { load, cpus: 2, memory_used: 0.5 } }], {
      now: new Date(1_800_000_000_000 + 1000 * seconds),
    });
  assert.equal(usageHistory(machine), undefined);
  recordAt(0, 1);
  recordAt(3, 2);
  recordAt(20, 2);
  recordAt(100, 0);
  const history = usageHistory(machine);
  assert.deepEqual(history?.load.values, [0.5, 0.5, 1, 1, 1, 1, 1, 1, null, null, 0]);
  assert.equal(history.load.ends.getTime(), 1_800_000_100_000);
  recordAt(10_000, 1);
  assert.deepEqual(usageHistory(machine)?.memory.values, [0.5], "an hour is kept");
});

test("a page ends where the next region no longer fits", () => {
  const region = (path: string, total: number): Zone => ({
    path,
    total,
    name: "",
    isRegion: true,
    counts: { up: total, doubtful: 0, down: 0 },
    reportsFailures: true,
    alarms: 0,
    zones: [],
    machines: [],
  });
  const all = {
    ...region("/", 0),
    zones: [region("/b", 600), region("/a", 300), region("/c", 2000)],
  };
  assert.equal(endOfPage(all, ""), "/c");
  assert.equal(endOfPage(all, "/c"), undefined);
  assert.equal(endOfPage({ ...all, zones: [...all.zones, region("/d", 1)] }, "/c"), "/d");
});

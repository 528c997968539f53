import assert from "node:assert/strict";
import { test } from "node:test";
import { Fleet } from "../../../dev/fleet";
import { SqlError, hosts } from "../../../dev/sql";
import { shellQuoted } from "../../components/command";
import { machine, text, type Machine, type Zone } from "../../fleet/model";
import { arrange } from "./arrange";
import { factsOf, valueOf } from "./attributes";
import { conditionOf } from "./filter";
import { happenedTo } from "./happened";
import { endOfPage } from "./listing";
import { pastOf, remember } from "./past";

const fleet = new Fleet(1000);
const ALL = fleet.within("/").map((it) => it.attributes);
const machines = ALL.map((row) => machine(text(row.zone) ?? "", row));

/** Names of the machines that agents find. */
function found(typed: string): unknown[] {
  const { sql } = conditionOf(typed);
  const where = sql === undefined ? "" : ` WHERE ${sql}`;
  return hosts(`SELECT id FROM hosts${where}`, ALL).rows.map((row) => row.id);
}

test("agents and the page understand words and comparisons alike", () => {
  for (const [typed, least] of [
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
    const { matches } = conditionOf(typed);
    const here = machines.filter((it) => matches?.(it)).map((it) => it.name);
    assert.deepEqual(found(typed), here, typed);
    assert.ok(here.length >= least && (least > 0 || here.length === 0), `${typed}: ${here.length}`);
  }
});

test("anything else is a condition in SQL", () => {
  assert.ok(found("role = 'db' AND cpus > 8").length > 50);
  assert.equal(found("load > cpus").length, 0);
  for (const typed of ["load >", "it's", "load > 4)"]) assert.throws(() => found(typed), SqlError);
  const { sql, matches } = conditionOf("load > 4 AND up -- and a comment");
  assert.equal(sql, "(load > 4 AND up -- and a comment\n)");
  assert.equal(matches, undefined, "only agents understand it");
});

test("machines that are not up come first, and each once", () => {
  const [a, b, c] = machines;
  assert.ok(a && b && c);
  const down: Machine = { ...b, state: "down", member: "1" };
  const gone: Machine = { ...c, name: "gone", state: "down", member: "2" };
  const how = { matches: () => true, state: undefined, isSorted: false };
  const names = (all: readonly Machine[]): string[] => all.map((it) => it.name);
  assert.deepEqual(names(arrange([a, b, c, a], [down, gone], how)), [
    b.name,
    "gone",
    a.name,
    c.name,
  ]);
  assert.deepEqual(names(arrange([a, b], [down, gone], { ...how, matches: undefined })), [
    b.name,
    a.name,
  ]);
  assert.deepEqual(names(arrange([a, b], [down], { ...how, state: "up" })), [a.name]);
});

test("attributes have titles and units", () => {
  const facts = factsOf({ ...ALL[0], load: 3, "&topics": "x'00'", tags: ["a", "b"] });
  const says = Object.fromEntries(facts.map((it) => [it.title, it.says]));
  assert.deepEqual(Object.keys(says).slice(0, 4), ["rack", "role", "tags", "CPUs"]);
  assert.equal(says.System, "Debian 12");
  assert.equal(says.tags, "a, b");
  assert.match(says.Memory ?? "", /^\d+\.5\u00a0GiB$/);
  assert.equal(valueOf("doc", `object:${"0a".repeat(16)}:2048`), "file of 2.0\u00a0KiB");
  assert.equal(valueOf("doc", "object:none"), "object:none");
});

test("the names of others stay one word of a command", () => {
  assert.equal(shellQuoted("fra-017"), "fra-017");
  assert.equal(shellQuoted("it's; rm -rf ~"), "'it'\\''s; rm -rf ~'");
  assert.equal(shellQuoted("-x"), "'-x'");
});

test("a machine's events are told without its name", () => {
  const [last, first] = happenedTo({ name: "fra-017", zone: "/eu/frankfurt" }, [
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

test("the past of a machine has a value for each step, and gaps", () => {
  const [one] = machines;
  assert.ok(one);
  const at = (seconds: number, load: number): void =>
    remember([{ ...one, attributes: { load, cpus: 2, memory_used: 0.5 } }], {
      now: new Date(1_800_000_000_000 + 1000 * seconds),
    });
  assert.equal(pastOf(one), undefined);
  at(0, 1);
  at(3, 2);
  at(20, 2);
  at(100, 0);
  const past = pastOf(one);
  assert.deepEqual(past?.load.values, [0.5, 0.5, 1, 1, 1, 1, 1, 1, null, null, 0]);
  assert.equal(past.load.ends.getTime(), 1_800_000_100_000);
  at(10_000, 1);
  assert.deepEqual(pastOf(one)?.memory.values, [0.5], "an hour is kept");
});

test("a page ends where the next region no longer fits", () => {
  const region = (path: string, total: number): Zone => ({
    path,
    total,
    name: "",
    isRegion: true,
    counts: { up: total, doubtful: 0, down: 0 },
    isTold: true,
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

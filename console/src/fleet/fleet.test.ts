import assert from "node:assert/strict";
import { test } from "node:test";
import { SimulatedAgent } from "../../dev/agent";
import samples from "../../dev/samples/zones.json";
import type { Attributes, FailedMachine, HistoryEvent, ZoneResponse } from "../api-types";
import { toPlainText } from "../text";
import { findZone, runningMachine, machinesOf, buildTree, markDoubtful, type Zone } from "./model";
import { listIssues, timelineEntries, machinesHeadline } from "./status";

const NOW = new Date("2026-12-24T14:17:00Z");

/** Builds the fleet tree from a simulated agent's responses. */
function fleetOf({ fleet }: SimulatedAgent): Zone {
  const paths = ["/", "/eu", "/na", "/asia", "/eu/frankfurt"];
  const zones = new Map(
    paths.flatMap((path) => {
      const zone = fleet.zone(path);
      return zone ? [[path, zone] as const] : [];
    }),
  );
  const hosts = fleet.hostsIn("/").map((host) => host.attributes);
  return buildTree({ zones, down: fleet.down, hosts, region: fleet.own.zone });
}

test("a real agent's responses become a tree", () => {
  const zones = new Map((samples as ZoneResponse[]).map((zone) => [zone.path, zone]));
  const fleet = buildTree({ zones, down: [], hosts: [], region: "/usa" });
  assert.deepEqual(fleet.counts, { up: 5, doubtful: 0, down: 0 });
  assert.deepEqual(
    machinesOf(fleet).map((machine) => machine.name),
    ["m1", "m2", "m3"],
  );
  assert.equal(findZone(fleet, "/usa")?.isRegion, true);
  assert.equal(findZone(fleet, "/eu")?.isRegion, false);
  assert.equal(fleet.reportsFailures, false, "that release reports no failures of other regions");
  assert.equal(machinesHeadline(fleet, NOW), "5 machines are up");
});

test("the most severe condition is reported first", () => {
  const agent = new SimulatedAgent({ machines: 1000 });
  const currentHeadline = (): string => machinesHeadline(fleetOf(agent), new Date());
  assert.match(currentHeadline(), /^2 machines are down since \d\d:\d\d$/);
  const [first, second] = listIssues(fleetOf(agent), agent.fleet.alarms, undefined).map((issue) =>
    toPlainText(issue.title),
  );
  assert.equal(first, "fra-017 and fra-031 in /eu/frankfurt are down");
  assert.equal(second, "ohi-004 in /na/ohio is suspect");
  agent.fleet.recover("fra-017");
  assert.match(currentHeadline(), /^fra-031 is down since /);
  agent.fleet.recover("fra-031");
  assert.equal(currentHeadline(), "1 machine is suspect");
  for (const host of agent.fleet.hostsIn("/na/ohio")) delete host.attributes.unheard;
  assert.equal(currentHeadline(), "All 1,000 machines are up");
  agent.fleet.fail("tok-001");
  assert.equal(currentHeadline(), "1 machine is down", "remote regions report only counts");
});

test("a machine that has just failed is counted once", () => {
  const agent = new SimulatedAgent({ machines: 3 });
  const before = agent.fleet.zone("/eu/paris");
  agent.fleet.fail("web-2");
  const root = agent.fleet.zone("/");
  assert.ok(before && root);
  const zones = new Map([
    ["/", root],
    ["/eu/paris", before],
  ]);
  const paris = findZone(
    buildTree({
      zones: new Map([...zones, ["/eu", agent.fleet.zone("/eu") ?? root]]),
      hosts: [],
      down: agent.fleet.down,
      region: "/eu/paris",
    }),
    "/eu/paris",
  );
  assert.deepEqual(paris?.counts, { up: 1, doubtful: 0, down: 1 });
});

test("a lone reporter does not make its peers doubtful", () => {
  const row = (id: string, ...unheard: string[]): Attributes => ({ id, unheard });
  const states = (rows: Attributes[], isComplete = true): string[] =>
    markDoubtful(
      rows.map((attributes) => runningMachine("/eu", attributes)),
      isComplete,
    ).map((machine) => `${machine.name} ${machine.state}`);
  assert.deepEqual(states([row("a", "b", "c"), row("b"), row("c")]), ["a up", "b up", "c up"]);
  assert.deepEqual(states([row("a", "c"), row("b", "c"), row("c")]), [
    "a up",
    "b up",
    "c doubtful",
  ]);
  assert.deepEqual(
    states([row("a", "b"), row("b")]),
    ["a up", "b doubtful"],
    "there is no second reporter",
  );
  assert.deepEqual(states([row("a", "c"), row("b", "c")], false), ["a up", "b up", "c doubtful"]);
});

test("a burst of similar events becomes one entry", () => {
  const eventAt = (
    seconds: number,
    kind: HistoryEvent["kind"],
    name: string,
    overrides: Partial<HistoryEvent> = {},
  ): HistoryEvent => ({
    at: new Date(NOW.getTime() + 1000 * seconds).toISOString(),
    kind,
    zone: "/eu/paris",
    name,
    ...overrides,
  });
  const timeline = timelineEntries([
    eventAt(0, "joined", "a"),
    eventAt(5, "failed", "b"),
    eventAt(6, "joined", "c"),
    eventAt(7, "failed", "b"),
    eventAt(300, "joined", "d"),
    eventAt(400, "grew", "/na", { zone: "/", detail: "4" }),
    eventAt(500, "alarm", "a", { detail: "the disk is full, so nothing is kept" }),
    ...["e", "f", "g", "h"].map((name) =>
      eventAt(600, "restarted", name, { detail: "now on 0.2.0" }),
    ),
  ]);
  assert.deepEqual(
    timeline.map((entry) => toPlainText(entry.title)),
    [
      "4 machines in /eu/paris restarted",
      "Alarm at a: the disk is full, so nothing is kept",
      "4 machines joined /na",
      "d joined /eu/paris",
      "b in /eu/paris failed",
      "a and c joined /eu/paris",
    ],
  );
  assert.equal(timeline[0]?.detail, "Now on 0.2.0");
});

test("untrusted names are not treated as markup", () => {
  const down: FailedMachine = {
    name: "<img src=x>",
    zone: "/usa",
    member: "1",
    since: NOW.toISOString(),
    reason: "failed",
    attributes: {},
  };
  const zones = new Map((samples as ZoneResponse[]).map((zone) => [zone.path, zone]));
  const [issue] = listIssues(
    buildTree({ zones, down: [down], hosts: [], region: "/usa" }),
    [],
    undefined,
  );
  assert.deepEqual(issue?.title[0], {
    text: "<img src=x>",
    href: "#/machines/%3Cimg%20src%3Dx%3E?zone=/usa",
  });
});

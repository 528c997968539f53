import assert from "node:assert/strict";
import { test } from "node:test";
import { parseRoute, pageUrl, machineUrl, zoneUrl } from "./router";

test("current and legacy URLs resolve to pages", () => {
  const page = (hash: string): unknown[] => {
    const { page: name, path, parameters } = parseRoute(hash);
    return [name, path, parameters];
  };
  assert.deepEqual(page(""), ["overview", [], {}]);
  assert.deepEqual(page("#/nothing/here"), ["overview", ["here"], {}]);
  assert.deepEqual(page("#/zones/eu/paris"), ["overview", ["eu", "paris"], {}]);
  assert.deepEqual(page("#/hosts"), ["machines", [], {}]);
  assert.deepEqual(page("#/members"), ["health", [], { section: "connections" }]);
  assert.deepEqual(page("#/topics/grid%2Fny"), ["topics", ["grid/ny"], {}]);
  assert.deepEqual(page("#/topics/100%"), ["topics", ["100%"], {}], "a bad escape is kept");
  assert.deepEqual(page("#/machines/fra-017?state=down&q=role%3Ddb"), [
    "machines",
    ["fra-017"],
    { state: "down", q: "role=db" },
  ]);
});

test("URLs round-trip", () => {
  const url = pageUrl("topics", ["a/b ?#%"], { q: "x=1 & y", none: undefined, empty: "" });
  assert.deepEqual(parseRoute(url), {
    page: "topics",
    path: ["a/b ?#%"],
    parameters: { q: "x=1 & y" },
  });
  assert.equal(zoneUrl("/"), "#/overview");
  assert.equal(machineUrl({ name: "m1", zone: "/eu" }), "#/machines/m1?zone=/eu");
  assert.equal(pageUrl("health", [], { at: "14:05" }), "#/health?at=14:05");
});

import assert from "node:assert/strict";
import { test } from "node:test";
import type { Json } from "../src/api-types";
import { type MockResponse, SimulatedAgent } from "./agent";
import agent from "./samples/agent.json";
import hosts from "./samples/hosts.json";
import members from "./samples/members.json";
import topics from "./samples/topics.json";
import zones from "./samples/zones.json";

const simulated = new SimulatedAgent({ machines: 40 });
const request = (path: string, query = "", method = "GET", body = ""): MockResponse =>
  simulated.handle({ method, path, query: new URLSearchParams(query), headers: {}, body });

/** The shape of a response. Arrays are represented by their first item; attributes are ignored. */
function shapeOf(value: unknown): unknown {
  if (Array.isArray(value)) return value.length ? [shapeOf(value[0])] : [];
  if (typeof value !== "object" || value === null) return typeof value;
  return Object.fromEntries(
    Object.entries(value)
      .sort(([a], [b]) => a.localeCompare(b))
      .map(([name, item]) => [
        name,
        ["attributes", "summary", "columns"].includes(name) ? "any" : shapeOf(item),
      ]),
  );
}

test("simulated responses have the fields of a real agent's", () => {
  const cases: [string, string, unknown][] = [
    ["/v1/agent", "", agent],
    ["/v1/topics", "", topics],
    ["/v1/zones", "", zones],
    ["/v1/members", "", members],
    ["/v1/query", "sql=SELECT * FROM hosts", { ...hosts, rows: [] }],
  ];
  for (const [path, query, sample] of cases) {
    const response = request(path, query);
    assert.ok("json" in response, path);
    const body = path === "/v1/query" ? { ...(response.json as object), rows: [] } : response.json;
    assert.deepEqual(shapeOf(body), shapeOf(sample), path);
  }
});

test("a failure is in the list of failed machines, in the history and in the zone", () => {
  const json = (path: string): Json => (request(path) as { json: Json }).json;
  assert.ok(simulated.fleet.fail("fra-002"));
  assert.ok(JSON.stringify(json("/v1/down")).includes('"name":"fra-002"'));
  assert.ok(
    JSON.stringify(json("/v1/history")).includes(
      '"kind":"failed","zone":"/eu/frankfurt","name":"fra-002"',
    ),
  );
  assert.ok(!JSON.stringify(json("/v1/zones/eu/frankfurt")).includes('"name":"fra-002"'));
  assert.ok(simulated.fleet.recover("fra-002"));
});

test("invalid requests are rejected with a reason", () => {
  for (const [path, query, status] of [
    ["/v1/query", "sql=SELECT", 400],
    ["/v1/zones/nowhere", "", 404],
    ["/nothing", "", 404],
  ] as const) {
    const response = request(path, query) as { status: number; json: { detail: string } };
    assert.equal(response.status, status);
    assert.ok(response.json.detail);
  }
});

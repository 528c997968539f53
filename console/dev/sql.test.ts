import assert from "node:assert/strict";
import { test } from "node:test";
import type { Attributes } from "../src/api-types";
import { compileCondition, queryHosts, evaluateSummary } from "./sql";

const ROWS: Attributes[] = [
  { id: "a1", zone: "/a", load: 0.5, up: true, users: 10 },
  { id: "b1", zone: "/b", load: 0.25, up: true, users: 7 },
  { id: "b2", zone: "/b", load: 4, up: false },
];
const ids = (sql: string): unknown[] => queryHosts(sql, ROWS).rows.map((row) => row.id);

test("conditions, order and limit select hosts", () => {
  assert.deepEqual(ids("SELECT id FROM hosts WHERE up AND load < 1 ORDER BY load"), ["b1", "a1"]);
  assert.deepEqual(ids("select id from hosts where zone like '/B%' or users in (10) limit 2"), [
    "a1",
    "b1",
  ]);
  assert.deepEqual(ids("SELECT id FROM hosts WHERE users IS NULL"), ["b2"]);
  assert.deepEqual(
    ids("SELECT id FROM hosts ORDER BY users"),
    ["b1", "a1", "b2"],
    "NULL comes last",
  );
  assert.deepEqual(ids("SELECT \"id\" FROM hosts WHERE NOT CONTAINS(id, 'b')"), ["a1"]);
  assert.deepEqual(
    queryHosts("SELECT id, users * 2 AS twice FROM hosts WHERE id = 'a1'", ROWS).rows,
    [{ id: "a1", twice: 20 }],
  );
});

test("invalid queries report an error", () => {
  for (const [sql, reason] of [
    ["SELECT id FROM hosts WHERE", /a value is missing/],
    ["SELECT id FROM host", /no table host/],
    ["SELECT COUNT(*) AS n FROM hosts", /MisplacedAggregate/],
    ["SELECT load + 1 FROM hosts", /needs a name/],
    ["SELECT id FROM hosts WHERE load ; 1", /cannot stand here/],
  ] as const)
    assert.throws(() => queryHosts(sql, ROWS), reason);
});

test("summaries and conditions on headers", () => {
  const { yields } = evaluateSummary(
    "SELECT MAX(load) AS worst, AVG(load, users) AS load FROM zone",
    ROWS.slice(0, 2),
  );
  assert.deepEqual(yields, { worst: 0.5, load: (0.5 * 10 + 0.25 * 7) / 17 });
  assert.equal(
    compileCondition("price > 10 AND symbol LIKE 'I%'")({ price: 12, symbol: "IBM" }),
    true,
  );
});

test("FIRST joins the lists of the first rows", () => {
  const rows: Attributes[] = [
    { contacts: ["c"], capped: 1 },
    { contacts: ["a", "b"] },
    { contacts: ["d"] },
  ];
  const { yields } = evaluateSummary(
    "SELECT FIRST(3, contacts ORDER BY COALESCE(capped, 0)) AS contacts FROM zone",
    rows,
  );
  assert.deepEqual(yields, { contacts: ["a", "b", "d"] });
});

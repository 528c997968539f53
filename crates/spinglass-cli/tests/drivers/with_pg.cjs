// node-postgres from another machine: many rows, many prepared statements, transactions, times, and
// cancelling.
//
// Arguments: the host and port of an agent's door, a user who may change something, and the
// password. Prints nothing if all is well.

"use strict";

const assert = require("node:assert/strict");
const { setTimeout: sleep } = require("node:timers/promises");
const pg = require("pg");

const [host, port, user, password] = process.argv.slice(2);
const place = {
  host,
  port: Number(port),
  user,
  password,
  database: "spinglass",
  ssl: { rejectUnauthorized: false },
};
const ROWS = 25_000;
// Only a hang reaches it.
const HANG_LIMIT_MS = 300_000;
const ENDLESS =
  "WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r) SELECT count(*) FROM r";

const client = new pg.Client(place);

async function value(sql, parameters) {
  const { rows } = await client.query({ text: sql, values: parameters, rowMode: "array" });
  return rows[0][0];
}

async function rows() {
  const text = `SELECT value FROM generate_series(1, ${ROWS})`;
  for (const portion of [undefined, 7_000, ROWS]) {
    const found = await client.query({ text, rowMode: "array", rows: portion });
    assert.equal(found.rows.length, ROWS);
    assert.deepEqual(found.rows.at(-1), [String(ROWS)]);
  }
}

async function prepared() {
  for (let at = 0; at < 1_000; at += 1) {
    const text = `SELECT ($1::int4 + ${at})::int4`;
    const found = await client.query({ name: `sum ${at}`, text, values: [1], rowMode: "array" });
    assert.equal(Number(found.rows[0][0]), 1 + at);
  }
}

async function transactions() {
  const color = "SELECT color FROM self";
  await client.query("UPDATE self SET color = $1", ["blue"]);
  await client.query("BEGIN");
  await client.query("UPDATE self SET color = $1", ["red"]);
  assert.equal(await value(color), "red");
  await client.query("ROLLBACK");
  assert.equal(await value(color), "blue");
}

async function values() {
  const set = "UPDATE self SET amount = $1, zip = $2, truth = $3, price = $4";
  await client.query("UPDATE self SET price = 1.5");
  await client.query(set, [5, "01234", true, 2.5]);
  const text = "SELECT amount > 10, zip, truth, price + 1 FROM self";
  const { rows: found } = await client.query({ text, rowMode: "array" });
  assert.deepEqual(found, [[false, "01234", true, 3.5]]);
  await client.query("UPDATE self SET list = $1::float8[]", [[1.5, 2]]);
  assert.equal(await value("SELECT list::text FROM self"), "[1.5,2.0]");
}

async function times() {
  const hour = 3_600_000;
  const now = Date.now();
  async function found(begin, end) {
    const text = "SELECT at FROM events WHERE at > $1 AND at <= $2";
    const values = [new Date(begin), new Date(end)];
    return (await client.query(text, values)).rows;
  }
  let near;
  while ((near = await found(now - hour, now + hour)).length === 0) {
    assert.ok(Date.now() < now + HANG_LIMIT_MS, "the agent has no event");
    await sleep(100);
  }
  assert.ok(Math.abs(near[0].at - now) < hour);
  for (const begin of [now - 3 * hour, now + hour]) {
    assert.deepEqual(await found(begin, begin + hour), []);
  }
}

async function cancelling() {
  const query = new pg.Query(ENDLESS);
  const ended = new Promise((resolve) => {
    query.on("error", resolve);
    query.on("end", () => resolve(new Error("it ended by itself")));
  });
  client.query(query);
  let error;
  ended.then((told) => {
    error = told;
  });
  while (error === undefined) {
    const other = new pg.Client(place);
    other.connection.on("error", () => {});
    other.cancel(client, query);
    await sleep(200);
  }
  assert.equal(error.code, "57014");
  assert.match(error.message, /user request/);
}

async function main() {
  await client.connect();
  await client.query("SET statement_timeout = '60s'");
  for (const check of [rows, prepared, transactions, values, times, cancelling]) {
    await check();
  }
  await client.end();
}

main();

import assert from "node:assert/strict";
import { test } from "node:test";
import { columnsOf, complete } from "./complete";

const COLUMNS = columnsOf([
  { id: "m1", load: 0.5, "&topics": "x'00'", order: 7 },
  { id: "m2", memory: 1024, memory_used: 0.3, load: 2 },
]);
/** What is suggested at the mark `|`. */
const at = (marked: string, isAsked = false): string[] | undefined =>
  complete(marked.replace("|", ""), marked.indexOf("|"), COLUMNS, isAsked)?.suggestions.map(
    (it) => it.text,
  );

test("columns have an example, and quotes where they need them", () => {
  assert.deepEqual(COLUMNS[1], { text: "load", says: "such as 0.5" });
  assert.deepEqual(
    COLUMNS.map((it) => it.text),
    ["id", "load", "memory", "memory_used", '"order"'],
  );
});

test("words go on as columns, functions and keywords", () => {
  assert.deepEqual(at("SELECT lo| FROM hosts"), ["load", "LOWER("]);
  assert.deepEqual(at("SELECT id, MEM|"), ["memory", "memory_used"]);
  assert.deepEqual(at("SELECT us|"), ["memory_used"], "a part of a name");
  assert.deepEqual(at('SELECT "ord|'), ['"order"']);
  assert.deepEqual(at("SELECT id FROM h|"), ["hosts"]);
  assert.deepEqual(at("SELECT id FROM |", true), ["hosts"]);
  assert.deepEqual(complete("SELECT lo FROM hosts", 9, COLUMNS)?.from, 7);
});

test("nothing is suggested where no name belongs, or where it is whole", () => {
  for (const marked of [
    "SELECT load|",
    "SELECT lo|ad",
    "SELECT |",
    "SELECT id AS lo|",
    "SELECT id FROM hosts WHERE id = 'lo|",
    "SELECT id -- lo|",
    "SELECT id /* lo|",
    "SELECT id FROM hosts LIMIT 1|",
    "SELECT xyz|",
  ])
    assert.equal(at(marked), undefined, marked);
  assert.deepEqual(at("SELECT id FROM hosts WHERE id = 'it''s' AND loa|"), ["load"]);
});

test("other tables and their columns come from the schema", () => {
  const schema = new Map([["locks", ["name", "holder"]]]);
  const after = (sql: string): string[] | undefined =>
    complete(sql, sql.length, COLUMNS, false, schema)?.suggestions.map((it) => it.text);
  assert.deepEqual(after("SELECT * FROM hosts JOIN lo"), ["locks"]);
  assert.deepEqual(after("SELECT * FROM locks WHERE ho"), ["holder"]);
  assert.equal(after("SELECT * FROM locks WHERE mem"), undefined);
});

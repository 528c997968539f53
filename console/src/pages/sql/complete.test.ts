import assert from "node:assert/strict";
import { test } from "node:test";
import { columnsOf, complete } from "./complete";

const COLUMNS = columnsOf([
  { id: "m1", load: 0.5, "&topics": "x'00'", order: 7 },
  { id: "m2", memory: 1024, memory_used: 0.3, load: 2 },
]);
/** The suggestions at the caret, marked by `|`. */
const suggestAt = (marked: string, isExplicit = false): string[] | undefined =>
  complete(marked.replace("|", ""), marked.indexOf("|"), COLUMNS, isExplicit)?.suggestions.map(
    (suggestion) => suggestion.text,
  );

test("columns have an example, and quotes where they need them", () => {
  assert.deepEqual(COLUMNS[1], { text: "load", hint: "such as 0.5" });
  assert.deepEqual(
    COLUMNS.map((suggestion) => suggestion.text),
    ["id", "load", "memory", "memory_used", '"order"'],
  );
});

test("prefixes complete to columns, functions and keywords", () => {
  assert.deepEqual(suggestAt("SELECT lo| FROM hosts"), ["load", "LOWER("]);
  assert.deepEqual(suggestAt("SELECT id, MEM|"), ["memory", "memory_used"]);
  assert.deepEqual(suggestAt("SELECT us|"), ["memory_used"], "a part of a name");
  assert.deepEqual(suggestAt('SELECT "ord|'), ['"order"']);
  assert.deepEqual(suggestAt("SELECT id FROM h|"), ["hosts"]);
  assert.deepEqual(suggestAt("SELECT id FROM |", true), ["hosts"]);
  assert.deepEqual(complete("SELECT lo FROM hosts", 9, COLUMNS)?.from, 7);
});

test("nothing is suggested where no name belongs, or where it is complete", () => {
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
    assert.equal(suggestAt(marked), undefined, marked);
  assert.deepEqual(suggestAt("SELECT id FROM hosts WHERE id = 'it''s' AND loa|"), ["load"]);
});

test("other tables and their columns come from the schema", () => {
  const schema = new Map([["locks", ["name", "holder"]]]);
  const after = (sql: string): string[] | undefined =>
    complete(sql, sql.length, COLUMNS, false, schema)?.suggestions.map(
      (suggestion) => suggestion.text,
    );
  assert.deepEqual(after("SELECT * FROM hosts JOIN lo"), ["locks"]);
  assert.deepEqual(after("SELECT * FROM locks WHERE ho"), ["holder"]);
  assert.equal(after("SELECT * FROM locks WHERE mem"), undefined);
});

import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { GRACE_MS, Turns } from "./turns";

const TIMEOUT_MS = 10_000;

interface Fixture {
  turns: Turns;
  ask: (id: string, path: string, isLimited?: boolean) => void;
  /** Returns the events since the last call. */
  events: () => string[];
}

function setUp(context: TestContext): Fixture {
  context.mock.timers.enable({ apis: ["setTimeout"] });
  const events: string[] = [];
  const turns = new Turns(({ type, id }) => events.push(`${type} ${id}`));
  return {
    turns,
    ask: (id, path, isLimited = true) => turns.ask(id, { path, isLimited, timeoutMs: TIMEOUT_MS }),
    events: () => events.splice(0),
  };
}

void test("three limited requests run at once, and others pass them", (context) => {
  const { turns, ask, events } = setUp(context);
  for (const id of ["a", "b", "c", "d", "e"]) ask(id, id);
  ask("verdict", "status", false);
  assert.deepEqual(events(), ["turn a", "turn b", "turn c", "turn verdict"]);
  turns.finish("b", "timeout");
  assert.deepEqual(events(), ["turn d"]);
});

void test("requests for one path share a response that is no older than they are", (context) => {
  const { turns, ask, events } = setUp(context);
  for (const id of ["a", "b", "c"]) ask(id, "journals");
  assert.deepEqual(events(), ["turn a"]);
  turns.finish("a", "timeout");
  assert.deepEqual(events(), ["turn b"]);
  turns.finish("b", "timeout");
  assert.deepEqual(events(), ["outcome c"]);
});

void test("the turn of a tab that leaves or freezes passes on", (context) => {
  const { turns, ask, events } = setUp(context);
  for (const id of ["a", "b", "c", "d", "e"]) ask(id, "journals");
  turns.finish("a", "timeout");
  turns.cancel((id) => id === "b" || id === "c");
  assert.deepEqual(events(), ["turn a", "turn b", "turn d"]);
  context.mock.timers.tick(TIMEOUT_MS + GRACE_MS);
  turns.finish("d", "timeout");
  assert.deepEqual(events(), ["turn e"]);
});

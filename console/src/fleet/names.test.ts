import assert from "node:assert/strict";
import { test } from "node:test";
import { displayName, setHostNames } from "./names";
import { machineLink } from "./status";

const attributes = { hostname: "db7" };

test("only a default name is replaced by the host name", () => {
  assert.equal(displayName({ name: "0a1b2c3d", member: "0a1b2c3d99", attributes }), "db7");
  assert.equal(displayName({ name: "20240101", member: "0a1b2c3d99", attributes }), "20240101");
  assert.equal(displayName({ name: "web1", attributes }), "web1");
  assert.equal(displayName({ name: "ffffffff", attributes: {} }), "ffffffff");
});

test("a link shows the host name and keeps its target", () => {
  setHostNames([{ name: "0a1b2c3d", attributes }]);
  assert.deepEqual(machineLink({ name: "0a1b2c3d", zone: "/eu" }), {
    text: "db7",
    href: "#/machines/0a1b2c3d?zone=/eu",
  });
});

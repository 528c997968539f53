// Runs the unit tests, all files *.test.ts, with Node's test runner. Arguments select files by a
// part of their path.

import { spawnSync } from "node:child_process";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { bundle } from "./bundle.js";

const ROOT = join(import.meta.dirname, "..");
const filters = process.argv.slice(2);
const files = ["src", "dev"].flatMap((folder) =>
  readdirSync(join(ROOT, folder), { recursive: true, encoding: "utf8" })
    .map((path) => join(folder, path))
    .filter(
      (path) =>
        path.endsWith(".test.ts")
        && (!filters.length || filters.some((part) => path.includes(part))),
    ),
);
if (!files.length) throw new Error("no test file has such a path");
const { status } = spawnSync(
  process.execPath,
  ["--enable-source-maps", "--test", "--test-reporter=spec", ...(await bundle(files))],
  { stdio: "inherit" },
);
process.exitCode = status ?? 1;

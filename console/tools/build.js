// Builds the page into the agent's sources: `npm run build`. With --check it writes nothing, and
// fails if the files there differ from the sources.

import { readFileSync, writeFileSync } from "node:fs";
import { relative, resolve } from "node:path";
import { gzipSync } from "node:zlib";
import { OUT_DIR, buildDemos, buildPage } from "./page.js";

const isCheck = process.argv.includes("--check");
for (const [name, text] of [...(await buildPage()), ...(await buildDemos())]) {
  const path = resolve(OUT_DIR, name);
  const displayPath = relative(process.cwd(), path);
  if (isCheck) {
    if (readFileSync(path, "utf8") === text) continue;
    console.error(`${displayPath} differs from its sources: run \`npm run build\``);
    process.exitCode = 1;
  } else {
    writeFileSync(path, text);
    console.log(`${displayPath}: ${text.length} bytes, ${gzipSync(text).length} compressed`);
  }
}

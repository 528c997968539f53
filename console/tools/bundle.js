// Bundles TypeScript programs for Node.js. Each worktree has its own output.

import { build } from "esbuild";
import { mkdir, rename, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";

const ROOT = join(import.meta.dirname, "..");
const OUT_DIR = join(ROOT, "node_modules/.built");

/**
 * Bundles each program, and returns their paths.
 * @param {string[]} entries Paths below this folder.
 * @returns {Promise<string[]>}
 */
export async function bundle(entries) {
  const { outputFiles } = await build({
    absWorkingDir: ROOT,
    entryPoints: entries,
    outdir: OUT_DIR,
    outbase: ROOT,
    outExtension: { ".js": ".mjs" },
    bundle: true,
    write: false,
    platform: "node",
    format: "esm",
    target: "node26",
    packages: "external",
    loader: { ".css": "empty" },
    sourcemap: "inline",
    // Only modules in this folder use it, and their bundles are written elsewhere.
    define: { "import.meta.dirname": JSON.stringify(import.meta.dirname) },
    jsx: "automatic",
    jsxImportSource: "preact",
  });
  const built = outputFiles.filter(({ path }) => path.endsWith(".mjs"));
  // Write atomically, since a concurrent run may build the same program.
  for (const { path, contents } of built) {
    await mkdir(dirname(path), { recursive: true });
    await writeFile(`${path}.${process.pid}`, contents);
    await rename(`${path}.${process.pid}`, path);
  }
  return built.map(({ path }) => path);
}

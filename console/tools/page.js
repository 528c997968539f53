// Bundles the page. The result depends only on the sources and the locked packages.

import { build } from "esbuild";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";

const ROOT = join(import.meta.dirname, "..");
/** The directory from which the agent embeds the page. */
export const OUT_DIR = join(ROOT, "../crates/spinglass-doors/src/console");
/** The page's total size budget, gzipped. */
const BYTES_MAX = 150_000;

/** Pages of one file each, which the laboratory and the examples include. No agent serves them. */
const DEMOS = [
  {
    title: "ad hoc",
    entry: "src/adhoc/main.tsx",
    built: "spinglass-lab-cli/src/adhoc",
    head: '<script id="film" type="application/json">FILM</script>',
  },
  { title: "harbour", entry: "demos/harbour.tsx", built: "spinglass/examples/harbour" },
  { title: "power grid", entry: "demos/grid.tsx", built: "spinglass/examples/power_grid/phasors" },
];
/** Keeps browsers from asking for an icon. */
const NO_ICON = '<link rel="icon" href="data:,">';

/**
 * The script and the style sheet of a page.
 * @param {string} entry
 */
async function bundlePage(entry) {
  const { outputFiles, metafile } = await build({
    absWorkingDir: ROOT,
    entryPoints: [entry],
    outfile: "console.js",
    bundle: true,
    write: false,
    metafile: true,
    minify: true,
    charset: "utf8",
    format: "esm",
    legalComments: "none",
    jsx: "automatic",
    jsxImportSource: "preact",
    // These support light-dark(), which the colours need.
    target: ["chrome123", "firefox120", "safari17.5"],
  });
  const [script = "", style = ""] = [".js", ".css"].map(
    (end) => outputFiles.find(({ path }) => path.endsWith(end))?.text,
  );
  return { script: licences(Object.keys(metafile.inputs)) + script, style };
}

/** Builds the pages of the demos, by path. */
export async function buildDemos() {
  /** @type {Map<string, string>} */
  const files = new Map();
  for (const { title, entry, built, head = NO_ICON } of DEMOS) {
    const { script, style } = await bundlePage(entry);
    const page = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Spinglass ${title}</title>
${head}
<style>${style}</style>
<script type="module">${script}</script>
</html>
`;
    files.set(join(ROOT, "../crates", built, "page.html"), page);
  }
  return files;
}

/**
 * Builds the page's files, by name.
 * @returns {Promise<Map<string, string>>}
 */
export async function buildPage() {
  const { script, style } = await bundlePage("src/main.tsx");
  const { script: worker } = await bundlePage("src/worker.ts");
  const files = new Map([
    ["index.html", readFileSync(join(ROOT, "src/index.html"), "utf8")],
    ["console.js", script],
    ["console-worker.js", worker],
    ["console.css", style],
  ]);
  const bytes = [...files.values()].reduce((sum, text) => sum + gzipSync(text).length, 0);
  if (bytes > BYTES_MAX)
    throw new Error(`the page has ${bytes} bytes, compressed; at most ${BYTES_MAX} are allowed`);
  return files;
}

/**
 * The licences of the packages in the bundle, which ask to be named in copies.
 * @param {string[]} inputs
 */
function licences(inputs) {
  const names = inputs.map((path) => /^node_modules\/((?:@[^/]+\/)?[^/]+)\//.exec(path)?.[1]);
  const texts = [...new Set(names)].sort().flatMap((name) => {
    if (name === undefined) return [];
    const folder = join(ROOT, "node_modules", name);
    const file = ["LICENSE", "LICENSE.md", "LICENSE.txt"]
      .map((item) => join(folder, item))
      .find((item) => existsSync(item));
    if (file === undefined) throw new Error(`the package ${name} has no file with its licence`);
    return [`${name}\n\n${readFileSync(file, "utf8").trim()}`];
  });
  if (!texts.length) return "";
  return `/*! This file contains these packages:\n\n${texts.join("\n\n").replaceAll("*/", "* /")}\n*/\n`;
}

// Bundles swarmctl's viewer into dist/, and the console into dist/console/, where each file is stored compressed.
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename } from "node:path";
import { gzipSync } from "node:zlib";
import { build } from "esbuild";

const CONSOLE = "dist/console";
const MAX_BYTES_BEFORE_FIRST_PAINT = 56_000; // leaves 4 KB of the 60 for the first responses
const common = { bundle: true, minify: true, format: "esm", target: "es2022" };

function store(name, contents) {
  const compressed = gzipSync(contents, { level: 9 });
  writeFileSync(`${CONSOLE}/${name}.gz`, compressed);
  return { name, bytes: compressed.length };
}

async function bundle(entry, options) {
  const result = await build({ ...common, entryPoints: [entry], entryNames: "[name]-[hash]", outdir: CONSOLE, write: false, ...options });
  const [file] = result.outputFiles;
  return store(basename(file.path), file.contents);
}

await build({ ...common, entryPoints: ["viewer/viewer.ts"], outdir: "dist" });
rmSync(CONSOLE, { recursive: true, force: true });
mkdirSync(CONSOLE);

// A library is one file that imports nothing, so a page can load it from any manager.
const libraries = {};
for (const name of ["archive", "chart", "screen", "terminal"]) {
  libraries[name] = (await bundle(`console/libraries/${name}.ts`, { loader: { ".css": "text" } })).name;
}
const script = await bundle("console/main.tsx", { define: { LIBRARY_FILES: JSON.stringify(libraries) } });
const style = await bundle("console/look/main.css");
const page = store(
  "index.html",
  readFileSync("console/index.html", "utf8").replace("{script}", script.name).replace("{style}", style.name),
);

const bytes = script.bytes + style.bytes + page.bytes;
if (bytes > MAX_BYTES_BEFORE_FIRST_PAINT) {
  throw new Error(`the console loads ${bytes} bytes before its first picture; the limit is ${MAX_BYTES_BEFORE_FIRST_PAINT}`);
}

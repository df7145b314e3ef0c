// Bundles swarmctl's viewer into dist/, and the console into dist/console/, where each file is stored compressed.
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename } from "node:path";
import { gzipSync } from "node:zlib";
import { build } from "esbuild";

const CONSOLE = "dist/console";
const MAX_BYTES_BEFORE_FIRST_PAINT = 56_000; // leaves 4 KB of the 60 for the first responses
const common = { bundle: true, minify: true, format: "esm", target: "es2022" };
const hashed = { entryNames: "[name]-[hash]", outdir: CONSOLE, write: false };

function store(name, contents) {
  const compressed = gzipSync(contents, { level: 9 });
  writeFileSync(`${CONSOLE}/${name}.gz`, compressed);
  return { name, bytes: compressed.length };
}

async function bundle(entry, options) {
  const result = await build({ ...common, ...hashed, entryPoints: [entry], ...options });
  const [file] = result.outputFiles;
  return store(basename(file.path), file.contents);
}

await build({ ...common, entryPoints: ["viewer/viewer.ts"], outdir: "dist" });
rmSync(CONSOLE, { recursive: true, force: true });
mkdirSync(CONSOLE);

const guides = ["start", "concepts", "operating", "reference"]
  .flatMap((part) => readdirSync(`../docs/${part}`).map((file) => `${part}/${file}`))
  .filter((file) => file.endsWith(".md"))
  .map((file) => [file.slice(0, -".md".length), readFileSync(`../docs/${file}`, "utf8")]);
const define = { GUIDE_TEXTS: JSON.stringify(Object.fromEntries(guides)) };

// A library is one file that imports nothing, so a page can load it from any manager.
const libraries = {};
for (const name of ["archive", "chart", "editor", "guides", "screen", "terminal"]) {
  libraries[name] = (await bundle(`console/libraries/${name}.ts`, { loader: { ".css": "text" }, define })).name;
}

// The first page and what it shares with the others load first. All other pages are one file, which loads right afterwards.
const { outputFiles, metafile } = await build({
  ...common,
  ...hashed,
  entryPoints: ["console/main.tsx"],
  splitting: true,
  metafile: true,
  define: { LIBRARY_FILES: JSON.stringify(libraries) },
});
const stored = new Map(outputFiles.map((file) => [basename(file.path), store(basename(file.path), file.contents)]));
const [main, { imports }] = Object.entries(metafile.outputs).find(([, output]) => output.entryPoint === "console/main.tsx");
const script = stored.get(basename(main));
const shared = imports.filter(({ kind }) => kind === "import-statement").map(({ path }) => stored.get(basename(path)));
const preloads = shared.map(({ name }) => `<link rel="modulepreload" href="/assets/${name}" />`).join("");
const style = await bundle("console/look/main.css");
const page = store(
  "index.html",
  readFileSync("console/index.html", "utf8")
    .replace("{script}", script.name)
    .replace("{style}", style.name)
    .replace("</head>", `${preloads}</head>`),
);

const bytes = [script, ...shared, style, page].reduce((sum, file) => sum + file.bytes, 0);
if (bytes > MAX_BYTES_BEFORE_FIRST_PAINT) {
  throw new Error(`the console loads ${bytes} bytes before its first picture; the limit is ${MAX_BYTES_BEFORE_FIRST_PAINT}`);
}

// Lists a directory with commands that GNU and BusyBox both have. A slash ends each name, because no name can hold one.
export interface Entry {
  name: string;
  kind: "directory" | "link" | "file";
  mode: string;
  size: number;
  modified?: string;
}

const SCRIPT = `cd "$1" && find . -mindepth 1 -maxdepth 1 -exec stat -c '%A %s %Y %n/' {} +`;

export const listCommand = (directory: string): string[] => ["/bin/sh", "-c", SCRIPT, "sh", directory];

export function readListing(output: string): Entry[] {
  const entries = [...output.matchAll(/(\S{10}) (\d+) (-?\d+) \.\/([^/]+)\/\n/gy)].map(
    ([, mode = "", size, seconds, name = ""]): Entry => ({
      name,
      kind: mode.startsWith("d") ? "directory" : mode.startsWith("l") ? "link" : "file",
      mode,
      size: Number(size),
      modified: new Date(Number(seconds) * 1000).toJSON(),
    }),
  );
  return entries.sort((a, b) => Number(b.kind === "directory") - Number(a.kind === "directory") || a.name.localeCompare(b.name));
}

/** An absolute path without ".", ".." and doubled slashes. */
export function normalPath(path: string): string {
  const parts = path.split("/").filter((part) => part && part !== ".");
  return `/${parts.reduce<string[]>((kept, part) => (part === ".." ? kept.slice(0, -1) : [...kept, part]), []).join("/")}`;
}

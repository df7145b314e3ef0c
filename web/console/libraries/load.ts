import { useEffect, useState } from "preact/hooks";
import { useCell } from "../api/cell";
import { connection } from "../api/client";
import { messageOf } from "../api/errors";

export interface Libraries {
  archive: typeof import("./archive");
  chart: typeof import("./chart");
  editor: typeof import("./editor");
  guides: typeof import("./guides");
  screen: typeof import("./screen");
  terminal: typeof import("./terminal");
}

declare const LIBRARY_FILES: Record<keyof Libraries, string>; // set by build/bundle.js

const loads = new Map<string, Promise<unknown>>();
let failures = 0;

/** Loads a library once, from the current manager. */
export function loadLibrary<N extends keyof Libraries>(name: N): Promise<Libraries[N]> {
  if (!loads.has(name)) loads.set(name, download(name));
  return loads.get(name) as Promise<Libraries[N]>;
}

async function download(name: keyof Libraries): Promise<unknown> {
  // A browser remembers an import that failed, so another attempt needs another URL.
  const url = `${connection.state.value.origin}/assets/${LIBRARY_FILES[name]}${failures ? `?${failures}` : ""}`;
  try {
    const library = (await import(url)) as { style?: string };
    if (library.style) document.head.prepend(Object.assign(document.createElement("style"), { textContent: library.style }));
    return library;
  } catch {
    failures++;
    loads.delete(name);
    throw new Error(`The ${name} library did not load. If the managers were upgraded, reload the page.`);
  }
}

export function useLibrary<N extends keyof Libraries>(name: N) {
  const { isOpen } = useCell(connection.state);
  const [result, setResult] = useState<{ library?: Libraries[N]; error?: string }>({});
  useEffect(() => {
    if (!isOpen) return;
    loadLibrary(name).then(
      (library) => setResult({ library }),
      (error: unknown) => setResult({ error: messageOf(error) }),
    );
  }, [name, isOpen]);
  return result;
}

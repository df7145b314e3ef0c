import { Cell } from "../api/cell";

export const pages = new Cell<Partial<typeof import("./pages")> & { error?: string }>({});

/** Loads all pages but the first. That happens early, because the manager that served this one may fail. */
export function loadPages(): void {
  import("./pages").then(
    (loaded) => pages.set(loaded),
    () => pages.set({ error: "This page did not load. Reload it, or open the console of another manager." }),
  );
}

import { Cell } from "../api/cell";

function read(): string[] {
  try {
    return location.hash.startsWith("#/") ? location.hash.slice(2).replace(/\?.*/, "").split("/").map(decodeURIComponent) : [];
  } catch {
    return [location.hash]; // broken percent escapes name no page
  }
}

/** The parts of the address: #/services/ID/logs has three. */
export const route = new Cell(read());
addEventListener("hashchange", () => route.set(read()));

export const pathTo = (...parts: (string | undefined)[]): string => `#/${parts.map((part) => encodeURIComponent(part ?? "")).join("/")}`;

export function goTo(...parts: (string | undefined)[]): void {
  location.hash = pathTo(...parts);
}

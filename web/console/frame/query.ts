import { Cell, useCell } from "../api/cell";

const read = () => new URLSearchParams(/\?.*/.exec(location.hash)?.[0]);

const query = new Cell(read());
addEventListener("hashchange", () => query.set(read()));

/** A state that is kept in the URL, so that links and the back button restore it. */
export function useQuery(name: string, initial = ""): [string, (value: string) => void] {
  function set(value: string) {
    const next = read();
    if (value === initial) next.delete(name);
    else next.set(name, value);
    query.set(next);
    history.replaceState(null, "", `${location.hash.replace(/\?.*/, "") || "#/"}${next.size ? `?${next.toString()}` : ""}`);
  }
  return [useCell(query).get(name) ?? initial, set];
}

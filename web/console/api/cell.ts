import { useLayoutEffect, useState } from "preact/hooks";

/** A value outside the tree of components, which components can follow. */
export class Cell<T> {
  readonly #listeners = new Set<() => void>();
  #value: T;

  constructor(value: T) {
    this.#value = value;
  }

  get value(): T {
    return this.#value;
  }

  set(value: T): void {
    if (value === this.#value) return;
    this.#value = value;
    for (const listener of this.#listeners) listener();
  }

  /** Calls the listener immediately and after each change, until the returned function is called. */
  follow(listener: () => void): () => void {
    this.#listeners.add(listener);
    listener();
    return () => this.#listeners.delete(listener);
  }
}

export function useCell<T>(cell: Cell<T>): T {
  const [, setShown] = useState(cell.value);
  useLayoutEffect(() => cell.follow(() => setShown(cell.value)), [cell]);
  return cell.value;
}

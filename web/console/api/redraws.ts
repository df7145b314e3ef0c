export const REDRAW_MS = 2000;
export const ATTENTION_MS = 10_000;

/**
 * Gathers the updates of a page, so that the browser draws one frame for all of them. Frames cost more than everything else that a page
 * does. A person who has just acted sees each update at once.
 */
export class Redraws {
  readonly #waiting = new Map<object, () => void>();
  #timer?: ReturnType<typeof setTimeout>;
  #attentiveUntil = 0;

  /** The user has used the pointer or a key, and may be about to act on what the page shows. */
  noteInput(now: number): void {
    this.#attentiveUntil = now + ATTENTION_MS;
    this.#showAll();
  }

  /** Shows an update with the next frame. It replaces a waiting update of the same source. */
  add(source: object, now: number, show: () => void): void {
    this.#waiting.set(source, show);
    if (now < this.#attentiveUntil) this.#showAll();
    else this.#timer ??= setTimeout(() => this.#showAll(), REDRAW_MS);
  }

  drop(source: object): void {
    this.#waiting.delete(source);
  }

  #showAll(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    for (const show of this.#waiting.values()) show();
    this.#waiting.clear();
  }
}

import type { ComponentChildren } from "preact";

export type Tone = "good" | "busy" | "warning" | "bad" | "idle";

/** A state has a shape and a word beside its color. */
export function State({ tone, children }: { tone: Tone; children: ComponentChildren }) {
  return <span class={`state ${tone}`}>{children}</span>;
}

export function ErrorNote({ error }: { error?: string }) {
  return error ? (
    <p class="note bad" role="alert">
      <State tone="bad">{error}</State>
    </p>
  ) : null;
}

/** A placeholder for a pending response. */
export function Pending({ error }: { error?: string }) {
  return error ? (
    <ErrorNote error={error} />
  ) : (
    <p class="empty" aria-busy="true">
      Loading…
    </p>
  );
}

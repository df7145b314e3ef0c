import type { ComponentChildren } from "preact";
import { useEffect } from "preact/hooks";
import { connection } from "../api/client";
import { NOTHING, visible } from "../text/format";
import { type Tone } from "./State";

interface Titled {
  title: string;
  actions?: ComponentChildren;
  children?: ComponentChildren;
}

export function Page({ title, state, actions, children }: Titled & { state?: ComponentChildren }) {
  useEffect(() => {
    document.title = `${title} · ${connection.state.value.hello?.cluster_name ?? "Skep"}`;
  }, [title]);
  return (
    <>
      <div class="heading">
        <h1>{title}</h1>
        {state}
        <div class="actions">{actions}</div>
      </div>
      {children}
    </>
  );
}

export function Card({ title, actions, tone, children }: Titled & { tone?: Tone }) {
  return (
    <section class={tone ? `card toned ${tone}` : "card"} aria-label={title}>
      <div class="heading">
        <h2>{title}</h2>
        <div class="actions">{actions}</div>
      </div>
      {children}
    </section>
  );
}

export function Facts({ of }: { of: Record<string, ComponentChildren> }) {
  return (
    <dl class="card facts">
      {Object.entries(of).map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value || NOTHING}</dd>
        </div>
      ))}
    </dl>
  );
}

/** Text that keeps its lines, and scrolls by keyboard. */
export function TextBlock({ text }: { text: string }) {
  return (
    <pre class="text-block" tabIndex={0}>
      {text}
    </pre>
  );
}

export function Chips({ of = [] }: { of?: string[] }) {
  return <span class="chips">{of.length ? of.map((text) => <code key={text}>{visible(text)}</code>) : NOTHING}</span>;
}

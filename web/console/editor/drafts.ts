import { token } from "../api/client";

const all: Map<string, unknown>[] = [];

token.follow(() => all.forEach((drafts) => drafts.clear()));
addEventListener("beforeunload", (event) => {
  if (all.some((drafts) => drafts.size > 0)) event.preventDefault();
});

/** Unsent forms, by their subject. They may hold secrets, so they stay in this tab's memory, and end with the session. */
export function newDrafts<T>(): Map<string, T> {
  const drafts = new Map<string, T>();
  all.push(drafts);
  return drafts;
}

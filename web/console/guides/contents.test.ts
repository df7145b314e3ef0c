import assert from "node:assert/strict";
import { test } from "node:test";
import { addressOf, anchorOf, sectionsOf } from "./contents";

const GUIDES = { "concepts/stacks": "# Stacks\n\n```\n# a comment\n```\n\n## `stack rm`\n", "operating/logs": "# Logs\n" };

test("a link leads to a guide's section, to the web, or nowhere", () => {
  const from = (link: string) => addressOf(link, "operating/logs", GUIDES);

  assert.equal(from("../concepts/stacks.md#rolling-back"), "#/guides/concepts/stacks/rolling-back");
  assert.equal(from("#retention"), "#/guides/operating/logs/retention");
  assert.equal(from("https://example.com/a"), "https://example.com/a");
  assert.deepEqual(["../../SECURITY.md", "javascript:alert(1)", "console.png"].map(from), [undefined, undefined, undefined]);
});

test("the sections are the headings outside code", () => {
  assert.deepEqual(
    sectionsOf(GUIDES).map(({ title }) => anchorOf(title)),
    ["stacks", "stack-rm", "logs"],
  );
});

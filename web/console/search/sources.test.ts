import assert from "node:assert/strict";
import { test } from "node:test";
import type { call } from "../api/client";
import { ask, MAX_PER_KIND, SOURCES } from "./sources";

const respondingWith = (response: Promise<object>) => (() => response) as typeof call;
const stacks = SOURCES.find(([kind]) => kind === "Stacks") ?? assert.fail();

test("all words must occur, in any letter case, and a kind has few results", async () => {
  const names = ["blog", ...Array.from({ length: 20 }, (_, index) => `shop-test-${index}`)];

  const { hits } = await ask(stacks, respondingWith(Promise.resolve({ stacks: names.map((name) => ({ name })) })), "TEST shop");

  assert.equal(hits.length, MAX_PER_KIND);
  assert.deepEqual(hits[0], { name: "shop-test-0", path: ["stacks", "shop-test-0"] });
});

test("a source that fails says so", async () => {
  assert.deepEqual(await ask(stacks, respondingWith(Promise.reject(new Error("no leader"))), "a"), {
    kind: "Stacks",
    hits: [],
    error: "no leader",
  });
});

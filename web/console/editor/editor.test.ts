import type { TranslateRequest, TranslateResponse } from "@contracts";
import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { Editing } from "./editing";
import { readSpecFile } from "./specFile";

const named = (name: string) => ({ annotations: { name } });

/** An editor whose manager responds only when the test tells it to. */
function start() {
  const requests: TranslateRequest[] = [];
  const waiting: ((response: TranslateResponse) => void)[] = [];
  const editing = new Editing(named("initial"), (request) => {
    requests.push(request);
    return new Promise((resolve) => waiting.push(resolve));
  });
  const respond = (response: TranslateResponse) => setImmediate(waiting.shift()?.(response));
  return { editing, requests, respond, drafts: () => editing.state.value.drafts };
}

test("a late response replaces no newer text, and each edit builds on the previous one", async () => {
  const { editing, requests, respond, drafts } = start();
  for (const typed of ["w", "we", "web"]) editing.type("--name", [typed]);
  editing.type("--image", ["nginx"]);

  await respond({ spec: named("w") });
  assert.deepEqual([drafts()["--name"]?.typed, drafts()["--image"]?.typed], [["web"], ["nginx"]]);
  await respond({ spec: named("web") });
  await respond({ spec: named("last") });

  assert.deepEqual(
    requests.map(({ spec, field }) => [spec?.annotations?.name, field?.values?.[0]]),
    [
      ["initial", "w"],
      ["initial", "web"],
      ["web", "nginx"],
    ],
  );
  assert.deepEqual((await editing.settled()).shown.spec, named("last"));
});

test("invalid text changes nothing, stays while other fields change, and is retried", async () => {
  const { editing, respond, drafts } = start();
  editing.type("--secret", ["key"]);
  await respond({ error: "secret not found: key" });
  assert.deepEqual(editing.state.value.shown.spec, named("initial"));
  editing.type("--name", ["web"]);
  await respond({ spec: named("web") });
  assert.deepEqual([drafts()["--secret"]?.typed, drafts()["--secret"]?.error], [["key"], "secret not found: key"]);

  editing.retry();
  await respond({ spec: named("web") });
  await respond({ spec: named("with key") });

  assert.equal(drafts()["--secret"]?.error, undefined);
  assert.deepEqual(editing.state.value.shown.spec, named("with key"));
});

test("text is kept when no manager responds", async () => {
  const editing = new Editing({}, () => Promise.reject(new Error("no response")));
  editing.type("line", ["swarmctl"]);
  assert.deepEqual((await editing.settled()).drafts["line"], { typed: ["swarmctl"], error: "no response" });
});

test("a file may hold a whole service, camelCase names and plain numbers", () => {
  assert.deepEqual(readSpecFile('{"id": "x", "spec": {"replicatedJob": {"maxConcurrent": 3}}}'), {
    replicated_job: { max_concurrent: "3" },
  });
});

test("an invalid file is rejected with the path of the field", () => {
  assert.throws(() => readSpecFile('{"task": {"container": {"env": [5]}}}'), /spec.task.container.env.0 must be a string/);
  assert.throws(() => readSpecFile('{"task": {"imag": "a"}}'), /spec.task has no field "imag"/);
  assert.throws(() => readSpecFile("null"), /must be an object/);
  assert.throws(() => readSpecFile("services:"), /does not read YAML/);
  assert.throws(() => readSpecFile("{\u201ctask\u201d: {}}"), /typographic quotes/);
  assert.throws(() => readSpecFile('{\n\u00a0"task": {}}'), /non-breaking spaces/);
  assert.throws(() => readSpecFile("[{}, {}]"), /has 2 services/);
});

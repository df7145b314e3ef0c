import assert from "node:assert/strict";
import { test } from "node:test";
import { nextName, withReplacement } from "./replacement";

test("the name of a replacement counts up", () => {
  assert.deepEqual(["key", "key.2", "tls.crt"].map(nextName), ["key.2", "key.3", "tls.crt.2"]);
});

test("a replacement keeps the path, and leaves other secrets alone", () => {
  const other = { secret_id: "b", secret_name: "other" };
  const spec = { task: { container: { secrets: [{ secret_id: "a", secret_name: "key", file: { name: "key" } }, other] } } };

  const { task } = withReplacement(spec, "a", { id: "c", name: "key.2" });

  assert.deepEqual(task?.container?.secrets, [{ secret_id: "c", secret_name: "key.2", file: { name: "key" } }, other]);
});

import assert from "node:assert/strict";
import { test } from "node:test";
import { colored, structured } from "./styling";

test("color codes become classes, and other escape sequences stay visible", () => {
  assert.deepEqual(colored("\x1b[1;31mERROR\x1b[0m \x1b[2J\x1b[38;5;32mx"), [
    { text: "ERROR", look: "red bold" },
    { text: " \\x1b[2J", look: "" },
    { text: "x", look: "" },
  ]);
});

test("a line of JSON shows its level and message first, unless that would change a number", () => {
  assert.deepEqual(
    structured('{"user":7,"msg":"a\\u001b","level":"error"}')?.map((span) => span.text),
    ["ERROR ", "a\\x1b", " user=7"],
  );
  for (const line of ["{broken", '{"no":"message"}', '{"msg":"a","id":12345678901234567890}']) assert.equal(structured(line), undefined);
});

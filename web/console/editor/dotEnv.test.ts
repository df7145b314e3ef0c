import assert from "node:assert/strict";
import { test } from "node:test";
import { variablesOf } from "./dotEnv";

test("a pasted .env file becomes its variables, however it was saved", () => {
  const lines = ["# title", "A=1 # note", "", "export B = 'x # y'", 'C="two\\nlines"', 'D="first', 'second"', "E=a=b#c", "F=", "no pair"];
  for (const text of [lines.join("\n"), `\uFEFF${lines.join("\r\n")}\r\n`, lines.join("\r")]) {
    assert.deepEqual(variablesOf(text), ["A=1", "B=x # y", "C=two\nlines", "D=first\nsecond", "E=a=b#c", "F=", "no pair"]);
  }
});

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import { joinWords } from "./shell";

const WORDS = [
  "plain",
  "",
  "a b",
  "it's",
  '"',
  "$HOME",
  "`id`",
  "a;b",
  "*",
  "~",
  "#",
  "!",
  "\\",
  "a\\\nb",
  "\x1b[2J'\\",
  "\r\n",
  "\x9b",
  "\u202e",
  "grün",
];

test("bash reads quoted words back as they were", () => {
  const printed = execFileSync("bash", ["-c", `printf '%s\\0' ${joinWords(WORDS)}`], { encoding: "utf8", env: { LC_ALL: "C.UTF-8" } });
  assert.deepEqual(printed.split("\0").slice(0, -1), WORDS);
});

test("a quoted word holds no character that steers a terminal", () => {
  assert.doesNotMatch(joinWords(WORDS), /(?!\n)\p{Cc}/u);
});

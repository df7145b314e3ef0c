import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import { joinWords, splitWords } from "./shell";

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

test("bash and splitWords read quoted words back as they were", () => {
  const printed = execFileSync("bash", ["-c", `printf '%s\\0' ${joinWords(WORDS)}`], { encoding: "utf8", env: { LC_ALL: "C.UTF-8" } });
  assert.deepEqual(printed.split("\0").slice(0, -1), WORDS);
  assert.deepEqual(splitWords(joinWords(WORDS)), WORDS);
});

test("a quoted word holds no character that steers a terminal", () => {
  assert.doesNotMatch(joinWords(WORDS), /(?!\n)\p{Cc}/u);
});

test("a line may continue after a backslash, also with Windows' line ends", () => {
  assert.deepEqual(splitWords('a \\\r\n  b"c \\"d"\\ e'), ["a", 'bc "d e']);
});

test("what only a shell can expand is refused", () => {
  for (const line of ["$HOME", '"$HOME"', "a | b", "'open"]) assert.throws(() => splitWords(line), /quote/);
});

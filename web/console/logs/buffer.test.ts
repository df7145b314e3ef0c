import assert from "node:assert/strict";
import { test } from "node:test";
import { LogBuffer, MAX_LINES } from "./buffer";

const message = (text: string, seconds = "40") => ({ data: btoa(`${text}\n`), timestamp: `2026-01-01T00:00:${seconds}Z` });
const texts = (buffer: LogBuffer) => buffer.lines.map((line) => line.text);

test("lines are sorted by time, however many digits those have", () => {
  const buffer = new LogBuffer();
  for (const seconds of ["01.500001", "01", "01.500"]) buffer.add(message(seconds, seconds));
  assert.deepEqual(texts(buffer), ["01", "01.500", "01.500001"]);
});

test("a new subscription repeats no line, and loses none that equals an earlier one", () => {
  const buffer = new LogBuffer();
  for (const text of ["a", "a"]) buffer.add(message(text));
  assert.equal(buffer.resume(), "2026-01-01T00:00:10.000Z");
  for (const text of ["a", "a", "a", "b"]) buffer.add(message(text));
  assert.deepEqual(texts(buffer), ["a", "a", "a", "b"]);
});

test("only the newest lines stay, and a long one is truncated", () => {
  const buffer = new LogBuffer();
  for (let i = 0; i < 3 * MAX_LINES; i++) buffer.add(message(String(i)));
  buffer.add(message("x".repeat(100_000)));
  assert.equal(buffer.lines.length, MAX_LINES);
  assert.match(texts(buffer).at(-1) ?? "", /^x{4096}… \(truncated\)$/);
});

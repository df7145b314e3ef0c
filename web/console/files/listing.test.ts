import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { test } from "node:test";
import { listCommand, normalPath, readListing } from "./listing";

test("a listing has directories first, and every name as it is", (t) => {
  const directory = mkdtempSync(`${tmpdir()}/it's $a directory`);
  t.after(() => rmSync(directory, { recursive: true }));
  mkdirSync(`${directory}/z`);
  writeFileSync(`${directory}/-two\nlines `, "abc");
  const [program = "", ...args] = listCommand(directory);

  const entries = readListing(execFileSync(program, args, { encoding: "utf8" }));

  assert.deepEqual(
    entries.map(({ kind, name }) => `${kind} ${name}`),
    ["directory z", "file -two\nlines "],
  );
  assert.equal(entries[1]?.size, 3);
});

test("a typed path becomes an absolute one", () => {
  assert.deepEqual(["etc//./ssl/../x/", "/../..", ""].map(normalPath), ["/etc/x", "/", "/"]);
});

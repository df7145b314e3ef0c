import assert from "node:assert/strict";
import { test } from "node:test";
import { actionOf, csvOf } from "./auditText";

test("methods read as actions", () => {
  assert.deepEqual(["Control/UpdateService", "Stacks/Deploy", "ApiTokens/Create", "VolumeOperations/Move"].map(actionOf), [
    "Update service",
    "Deploy stack",
    "Create token",
    "Move volume",
  ]);
});

test("no cell of the export starts a formula", () => {
  assert.equal(csvOf([{ number: "1", who: '=A1&"x"', target: "a;@b" }]).split("\r\n")[1], `"1","","'=A1&""x""","","","a;'@b","","",""`);
});

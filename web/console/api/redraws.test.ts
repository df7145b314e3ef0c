import assert from "node:assert/strict";
import { test } from "node:test";
import { ATTENTION_MS, REDRAW_MS, Redraws } from "./redraws";

test("the latest update of each source is shown with the others, unless the source has ended", (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const [redraws, services, nodes, ended] = [new Redraws(), {}, {}, {}];
  const shown: string[] = [];
  redraws.add(services, 0, () => shown.push("old services"));
  t.mock.timers.tick(REDRAW_MS - 1);
  redraws.add(services, 0, () => shown.push("services"));
  redraws.add(nodes, 0, () => shown.push("nodes"));
  redraws.add(ended, 0, () => shown.push("ended"));
  redraws.drop(ended);
  assert.equal(shown.length, 0);

  t.mock.timers.tick(1);
  assert.deepEqual(shown, ["services", "nodes"]);
});

test("a user who has just acted sees updates immediately", (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const redraws = new Redraws();
  const shown: string[] = [];
  redraws.add({}, 0, () => shown.push("before"));
  redraws.noteInput(0);
  redraws.add({}, ATTENTION_MS - 1, () => shown.push("soon after"));
  redraws.add({}, ATTENTION_MS, () => shown.push("later"));
  assert.deepEqual(shown, ["before", "soon after"]);
});

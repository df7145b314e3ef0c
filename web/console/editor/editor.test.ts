import type { ServiceSpec } from "@contracts";
import assert from "node:assert/strict";
import { test } from "node:test";
import { splitWords } from "../text/shell";
import { edit, type Editing } from "./editing";
import { readLine } from "./readLine";
import { blankSpec, differences } from "./spec";
import { readSpecFile } from "./specFile";
import { writeLine } from "./writeLine";

const names = { secret: [{ id: "s1", name: "key" }], config: [], network: [{ id: "n1", name: "back" }] };
const create = (flags: string, current = blankSpec()) => readLine(`swarmctl service create ${flags}`, current, { names });

const RARE: ServiceSpec = {
  ...blankSpec(),
  task: { container: { image: "a", sysctls: { x: "1" }, mounts: [{ type: "VOLUME", target: "/a", volume_options: { nocopy: true } }] } },
};

test("the line of a spec gives that spec again", () => {
  for (const flags of [
    `--image a --args '"",-c,"x,y"' -e '"A=1,2"' -p 53:53/udp -p target=80,mode=host --network back --read-only --replicas 0`,
    "--runtime process --command sleep --secret key:token --gui browser --reserve-cpu .1 --limit-memory 1.5GiB",
    "--mode replicated-job --replicas 8 --max-concurrent 2 --restart-condition any",
    "--mode global --update-parallelism 0 --restart-condition none --stop-grace-period 1m30s",
  ]) {
    const { line, omitted } = writeLine(create(flags), { names });
    assert.deepEqual(omitted, []);
    assert.deepEqual(differences(readLine(line, blankSpec(), { names }), create(flags)), []);
  }
});

test("fields without a flag survive a change of the line, which names them", () => {
  const spec = create("--image b --mount target=/b", RARE);
  assert.deepEqual(differences(RARE, spec), ["task.container.image", "task.container.mounts.0.target"]);
  assert.deepEqual(writeLine(spec, { names }).omitted, ["task.container.mounts.0.volume_options.nocopy", "task.container.sysctls.x"]);
});

test("a pinned image keeps its digest until its tag is edited", () => {
  const stored = create("--name app --image app:1@sha256:11");
  const imageAfter = (flags: string) => readLine(`swarmctl service update app ${flags}`, stored, { names, stored }).task?.container?.image;
  assert.equal(imageAfter("--replicas 2 --image app:1@sha256:11"), "app:1@sha256:11");
  assert.equal(imageAfter("--image app:2@sha256:11"), "app:2");
  assert.equal(imageAfter("--image app:2@sha256:22"), "app:2@sha256:22");
});

test("a delay does not turn the default policies into never restarting and updating all at once", () => {
  const spec = create("--restart-delay 1s --update-delay 2s", RARE);
  assert.deepEqual(
    [spec.task?.restart, spec.update],
    [
      { condition: "ANY", delay: "1s" },
      { parallelism: "1", delay: "2s" },
    ],
  );
});

test("the line of an update holds only what changes", () => {
  const stored = create("--name web --image a --args x -e A=1,B=2,C=3 --secret key");
  const { line, omitted } = writeLine(create("--name web --image a -e A=9,C=3 --secret key:k"), { names, stored });
  assert.equal(
    splitWords(line).join(" "),
    "swarmctl service update web --args  --env-rm B --env-add A=9 --secret-rm key --secret-add key:k",
  );
  assert.deepEqual(omitted, []);
});

test("a wrong line is refused with the flag and the reason", () => {
  assert.throws(() => create("--replicas many"), /--replicas: "many" is not a whole number/);
  assert.throws(() => create("--replicas 99999999999999999999"), /too large/);
  assert.throws(() => create("--secret lost"), /no secret named "lost"/);
  assert.throws(() => create("--runtime process --image a"), /--image does not apply/);
  assert.throws(() => create("--imag a"), /no setting for --imag/);
  assert.throws(() => create("--name"), /--name needs a value/);
});

test("a file may hold a whole service, camelCase names and plain numbers", () => {
  assert.deepEqual(readSpecFile('{"id": "x", "spec": {"replicatedJob": {"maxConcurrent": 3}}}'), {
    replicated_job: { max_concurrent: "3" },
  });
});

test("a wrong file is refused with the path of the field", () => {
  assert.throws(() => readSpecFile('{"task": {"container": {"env": [5]}}}'), /spec.task.container.env.0 must be a string/);
  assert.throws(() => readSpecFile('{"task": {"imag": "a"}}'), /spec.task has no field "imag"/);
  assert.throws(() => readSpecFile("null"), /must be an object/);
  assert.throws(() => readSpecFile("services:"), /does not read YAML/);
  assert.throws(() => readSpecFile("{\u201ctask\u201d: {}}"), /typographic quotes/);
  assert.throws(() => readSpecFile('{\n\u00a0"task": {}}'), /non-breaking spaces/);
  assert.throws(() => readSpecFile("[{}, {}]"), /has 2 services/);
});

test("text that is deleted and typed again loses nothing, and wrong text changes nothing", () => {
  let editing: Editing = { spec: RARE, drafts: {} };
  for (const flags of ["", "--image a --mount target=/a", "--ima"]) editing = edit(editing, "line", [flags], (spec) => create(flags, spec));
  assert.deepEqual(editing.spec, RARE);
  assert.match(editing.drafts["line"]?.error ?? "", /--ima/);
});

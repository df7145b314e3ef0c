import type { StackPlan } from "@contracts";
import assert from "node:assert/strict";
import { test } from "node:test";
import type { call } from "../api/client";
import { Refused } from "../api/errors";
import { healthOf } from "./health";
import { stackOfRole } from "./names";
import { problemsOfPlan } from "./problems";
import { canDeploy, cautionsOf, check, deploy, type Draft, MAX_BYTES, review } from "./review";
import { startOrder } from "./startOrder";
import { explained, NEEDS_UPGRADE } from "./support";

const DRAFT: Draft = { name: " shop ", text: "services:", variables: "A=1", profiles: "debug, tools jobs,", prune: true };
const TRANSLATED = { stack: { name: "shop", locations: { "service/shop_web": "compose.yaml:2" } } };
const INVALID: StackPlan = { objects: [{ kind: "service", plan: { name: "shop_web", errors: [{ message: "port is in use" }] } }] };

/** A manager that gives these responses in order. */
function manager(...responses: object[]) {
  const calls: [method: string, request: unknown][] = [];
  const send = (method: string, request: object) => {
    calls.push([method, JSON.parse(JSON.stringify(request))]);
    const response = responses.shift();
    return response instanceof Error ? Promise.reject(response) : Promise.resolve(response);
  };
  return { send: send as typeof call, calls };
}

test("the stack that was planned is deployed, with the plan's fingerprint", async () => {
  const { send, calls } = manager(TRANSLATED, { fingerprint: "f1" }, { deployment: {} });

  assert.equal(await deploy(send, await review(send, DRAFT)), undefined);

  assert.deepEqual(calls, [
    ["ComposeFiles/Translate", { name: "shop", text: "services:", variables: "A=1", profiles: ["debug", "tools", "jobs"] }],
    ["Stacks/Plan", { stack: TRANSLATED.stack, prune: true }],
    ["Stacks/Deploy", { stack: TRANSLATED.stack, prune: true, fingerprint: "f1" }],
  ]);
});

test("an edit keeps the images of its deployment, warns of a later one, and survives the stack's removal", async () => {
  const spec = { annotations: { labels: { "com.docker.stack.image": "shop-web" } }, task: { container: { image: "shop-web:latest" } } };
  const translated = { stack: { name: "shop", services: [{ spec }] } };
  const draft = { ...DRAFT, kept: { stack: "shop", number: "3", source: {}, images: { "shop-web": "shop-web@sha256:3" } } };

  const overtaken = await review(manager(translated, {}, { deployments: [{ number: "4", author: "ann" }] }).send, draft);
  const removed = await review(manager(translated, {}, new Refused({ code: "NotFound", message: "none" })).send, draft);

  assert.equal(overtaken.stack?.services?.[0]?.spec?.task?.container?.image, "shop-web@sha256:3");
  assert.match(overtaken.problems[0]?.message ?? "", /from deployment 3, but ann has made deployment 4 since/);
  assert.deepEqual([canDeploy(removed), removed.problems], [true, []]);
});

test("new tags are pinned, and one that cannot be pinned is a warning", async () => {
  const serviceWith = (image: string) => ({ spec: { annotations: { name: image.split(":")[0] }, task: { container: { image } } } });
  const translated = { stack: { services: ["web:1", "local:1", "db:1"].map(serviceWith) } };
  const first: StackPlan = {
    objects: [
      { kind: "service", action: "UPDATE", plan: { name: "web", changes: [{ field: "task.container.image" }] } },
      { kind: "service", action: "CREATE", plan: { name: "local" } },
      { kind: "service", action: "NONE", plan: { name: "db" } },
    ],
  };
  const denied = new Refused({ code: "NotFound", message: "denied" });
  const { send } = manager(translated, first, { reference: "web:1@sha256:2" }, denied, { fingerprint: "pinned" });

  const { stack, plan, problems } = await review(send, DRAFT);

  assert.deepEqual([stack?.services, plan?.fingerprint], [["web:1@sha256:2", "local:1", "db:1"].map(serviceWith), "pinned"]);
  assert.match(problems.map(({ message }) => message).join(), /^local:1 is not pinned .*: denied$/);
});

test("a file with errors is not planned, and its errors come first", async () => {
  const problems = [
    { file: "compose.yaml", line: 1, message: "ignored" },
    { is_error: true, file: ".env", line: 2, message: "no closing quote" },
    { is_error: true, file: "compose.yaml", line: 9, message: "unknown key" },
  ];
  const { send, calls } = manager({ problems });

  const reviewed = await review(send, DRAFT);

  assert.deepEqual(
    reviewed.problems.map(({ source, line }) => [source, line]),
    [
      ["text", 9],
      ["variables", 2],
      ["text", 1],
    ],
  );
  assert.deepEqual([canDeploy(reviewed), calls.length], [false, 1]);
});

test("an error of the plan prevents the deployment, and a warning does not", async () => {
  assert.equal(canDeploy(await review(manager(TRANSLATED, INVALID).send, DRAFT)), false);
  assert.equal(canDeploy(await review(manager(TRANSLATED, { warnings: [{ message: "unused" }] }).send, DRAFT)), true);
});

test("a valid plan still points out warnings, removals and tasks that do not fit", async () => {
  const plan: StackPlan = { warnings: [{}, {}], objects: [{ action: "REMOVE" }, { plan: { fit: { reason: {} } } }, { plan: { fit: {} } }] };
  const cautions = cautionsOf(await review(manager(TRANSLATED, plan).send, DRAFT));
  assert.equal(cautions, "2 warnings, 1 removal, 1 service whose tasks would not all fit");
  assert.equal(cautionsOf(await review(manager(TRANSLATED, {}).send, DRAFT)), "");
});

test("a plan that is out of date is replaced, and not deployed", async () => {
  for (const refusal of [new Refused({ code: "Aborted", message: "changed" }), { plan: INVALID }]) {
    const { send, calls } = manager(TRANSLATED, { fingerprint: "f1" }, refusal, TRANSLATED, { fingerprint: "f2" });

    const replacement = await deploy(send, await review(send, DRAFT));

    assert.deepEqual([replacement?.isReplacement, replacement?.plan?.fingerprint], [true, "f2"]);
    assert.equal(calls.filter(([method]) => method === "Stacks/Deploy").length, 1);
  }
});

test("any other error of a deployment is reported as it is", async () => {
  const { send } = manager(TRANSLATED, {}, new Refused({ code: "PermissionDenied", message: "needs the operator role" }));
  await assert.rejects(deploy(send, await review(send, DRAFT)), /needs the operator role/);
});

test("what is too large for a request is not sent", async () => {
  const { send, calls } = manager({ stack: { configs: [{ data: "a".repeat(4 * 1024 * 1024) }] } });

  await assert.rejects(
    review(send, { ...DRAFT, text: "ü".repeat(MAX_BYTES.text / 2 + 1) }),
    /compose file is larger than the limit of 1 MiB/,
  );
  await assert.rejects(review(send, { ...DRAFT, variables: "a".repeat(MAX_BYTES.variables + 1) }), /variables is larger/);
  await assert.rejects(review(send, DRAFT), /the stack is larger than the limit of .* Use swarmctl/);

  assert.deepEqual(
    calls.map(([method]) => method),
    ["ComposeFiles/Translate"],
  );
});

test("managers of an earlier release are named as the cause", async () => {
  const { send } = manager(TRANSLATED, new Refused({ code: "Unimplemented", message: "Service is unimplemented." }));
  await assert.rejects(review(send, DRAFT), { message: NEEDS_UPGRADE });
  assert.equal(explained({ code: "NotFound", error: "unknown method Stacks/List: GET /api/v1/methods lists all methods" }), NEEDS_UPGRADE);
  assert.equal(explained({ code: "NotFound", error: "stack shop not found" }), "stack shop not found");
});

test("a problem of the plan has the line of the nearest declared field", () => {
  const locations = {
    "service/shop_web": "compose.yaml:2",
    "service/shop_web/endpoint.ports": "compose.yaml:4",
    "service/shop_web/endpoint.ports[1]": "compose.yaml:6",
    "service/shop_web/task.container.host": "compose.yaml:8",
  };
  const fields = ["endpoint.ports[1].published_port", "endpoint.ports[1]", "endpoint.ports[10]", "task.container.hostname", undefined];
  const plan: StackPlan = {
    errors: [{ message: "of the stack" }],
    objects: [
      { kind: "service", plan: { name: "shop_web", errors: fields.map((field) => ({ field })) } },
      { kind: "network", plan: { name: "shop_web", warnings: [{}] } },
    ],
  };

  const problems = problemsOfPlan(plan, locations);

  assert.deepEqual(
    problems.map(({ line }) => line),
    [undefined, 6, 6, 4, 2, 2, undefined],
  );
  assert.deepEqual([problems[0]?.subject, problems[1]?.subject, problems[6]?.isError], [undefined, "service shop_web", false]);
});

test("only a role for a stack's label suggests a name", () => {
  assert.deepEqual([["com.docker.stack.namespace=shop"], ["team=shop"], []].map(stackOfRole), ["shop", "", ""]);
});

test("on request, tags are looked up again although the file is unchanged", async () => {
  const spec = { annotations: { name: "web", labels: { "com.docker.stack.image": "web" } }, task: { container: { image: "web:1" } } };
  const unchanged: StackPlan = { objects: [{ kind: "service", plan: { name: "web" } }] };
  const kept = { stack: "other", number: "1", source: {}, images: { web: "web:1@sha256:old" } };
  const { send } = manager({ stack: { services: [{ spec }] } }, unchanged, { reference: "web:1@sha256:new" }, {});

  const { stack } = await review(send, { ...DRAFT, kept, updatesImages: true });

  assert.equal(stack?.services?.[0]?.spec?.task?.container?.image, "web:1@sha256:new");
});

test("while the user types, only problems with a line are shown", async () => {
  const problems = [
    { is_error: true, message: "no name" },
    { is_error: true, file: "compose.yaml", line: 3, message: "unknown key" },
  ];

  assert.deepEqual(await check(manager({ problems }).send, DRAFT), [{ isError: true, message: "unknown key", source: "text", line: 3 }]);
  assert.deepEqual(await check(manager(new Error("no manager")).send, DRAFT), []);
});

test("a service starts in the group after that of its last dependency", () => {
  const step = (service: string, ...needs: string[]) => ({ service, depends_on: needs.map((need) => ({ service: need })) });
  const steps = [
    step("db"),
    step("cache"),
    step("migrate", "db"),
    step("web", "cache", "migrate"),
    { service: "old", action: "REMOVE" as const },
  ];

  assert.deepEqual(
    startOrder(steps).map((group) => group.map(({ service }) => service)),
    [["db", "cache"], ["migrate"], ["web"]],
  );
});

test("a stack is green only if its services, its routes and its deployment are", () => {
  const well = { services: 3, ready_services: 3, deployment: { state: "SUCCEEDED" as const } };

  assert.deepEqual(healthOf(well, []), ["good", "running"]);
  assert.deepEqual(healthOf({ ...well, ready_services: 2 }, []), ["warning", "2 of 3 services ready"]);
  assert.deepEqual(healthOf({ ...well, failing_services: 1, deployment: {} }, []), ["bad", "1 service failing"]);
  assert.deepEqual(healthOf({ ...well, deployment: { state: "FAILED" } }, []), ["bad", "deployment failed"]);
  assert.deepEqual(healthOf(well, [{ problem: "all requests fail" }]), ["bad", "a route has a problem"]);
  assert.deepEqual(healthOf({ ...well, stopped_services: 3 }, [{ problem: "no task" }]), ["idle", "stopped"]);
  assert.deepEqual(healthOf({ ...well, stopped_services: 3, has_failed_restore: true }, []), ["bad", "restore failed"]);
  assert.deepEqual(healthOf(well, undefined), ["idle", "routes unknown"]);
});

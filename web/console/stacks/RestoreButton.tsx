import type { RestoreStackRequest } from "@contracts";
import { call } from "../api/client";
import { fail } from "../api/errors";
import { ask } from "../frame/Dialog";
import { goTo } from "../frame/route";
import { useAction } from "../parts/action";
import { swarmctl } from "../parts/Command";
import { Chips } from "../parts/Layout";
import { ErrorNote } from "../parts/State";
import { PlanView } from "./PlanView";
import { ProblemList } from "./ProblemList";
import { problemsOfPlan, sorted } from "./problems";

/** Shows the plan of a restore, and starts it. */
export function RestoreButton({ label, request }: { label: string; request: RestoreStackRequest }) {
  const planning = useAction();
  return (
    <div class="rollback">
      <button type="button" aria-disabled={planning.isBusy} onClick={() => planning.run(() => askToRestore(request))}>
        {label}
      </button>
      <ErrorNote error={planning.error} />
    </div>
  );
}

async function askToRestore(asked: RestoreStackRequest) {
  const { from: { stack: source = "", repository = "" } = {}, snapshot = "", as: drill } = asked;
  const name = drill ?? source;
  const { request = {}, warnings = [] } = await call("StackBackups/PrepareRestore", asked);
  const { plan = {}, volumes = [], topics = [] } = await call("StackBackups/Restore", { ...request, dry_run: true });
  const data = [
    ...volumes.map(({ is_directory, name = "" }) => `${is_directory ? "directory" : "volume"} ${name}`),
    ...topics.map((topic) => `topic ${topic}`),
  ];
  const problems = problemsOfPlan({ ...plan, warnings: [...warnings.map((message) => ({ message })), ...(plan.warnings ?? [])] });

  // Its images may not be in the cluster yet, so the plan cannot tell what changes in a service.
  const objects = plan.objects?.filter(({ action }) => action).map((object) => ({ ...object, plan: { name: object.plan?.name } }));
  ask({
    title: drill ? `Restore ${source} as ${drill}?` : `Restore ${source}?`,
    body: (
      <>
        <p>
          {drill
            ? "The copy has its own volumes, and gets no routes, ports, schedules or access to the outside."
            : "The stack stops, and starts with the backup's data. Its present data is kept under other names."}
        </p>
        {problems.length > 0 && <ProblemList problems={sorted(problems)} />}
        {data.length > 0 && <Chips of={data} />}
        <PlanView name={name} plan={{ objects }} />
      </>
    ),
    command: swarmctl(
      "stack",
      "restore",
      source,
      "--repository",
      repository,
      "--snapshot",
      snapshot.slice(0, 8),
      ...(drill ? ["--as", drill] : ["--replace"]),
    ),
    submit: "Restore",
    isDangerous: !drill,
    async run() {
      const response = await call("StackBackups/Restore", request);
      if (!response.operation) fail(`Nothing was changed: ${sorted(problemsOfPlan(response.plan ?? {}))[0]?.message ?? "try again"}`);
      goTo("stacks", name, "backups");
    },
    done: `Restoring ${name}.`,
  });
}

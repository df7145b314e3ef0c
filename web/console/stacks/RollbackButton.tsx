import { call } from "../api/client";
import { fail } from "../api/errors";
import { ask } from "../frame/Dialog";
import { useAction } from "../parts/action";
import { swarmctl } from "../parts/Command";
import { ErrorNote } from "../parts/State";
import { PlanView } from "./PlanView";
import { ProblemList } from "./ProblemList";
import { problemsOfPlan, sorted } from "./problems";

/** Shows the plan of a rollback, and deploys exactly that. */
export function RollbackButton({ name, to, label }: { name: string; to: string; label: string }) {
  const planning = useAction();
  return (
    <>
      <button aria-disabled={planning.isBusy} onClick={() => planning.run(() => askToRollBack(name, to))}>
        {label}
      </button>
      <ErrorNote error={planning.error} />
    </>
  );
}

async function askToRollBack(name: string, to: string) {
  const request = { stack: { name }, rollback_to: to };
  const plan = await call("Stacks/Plan", request);
  ask({
    title: `Roll ${name} back to deployment ${to}?`,
    body: (
      <>
        <ProblemList problems={sorted(problemsOfPlan(plan))} />
        <PlanView name={name} plan={{ objects: plan.objects?.filter(({ action }) => action) }} />
      </>
    ),
    command: swarmctl("stack", "rollback", "--to", to, name),
    submit: "Roll back",
    async run() {
      const response = await call("Stacks/Deploy", { ...request, fingerprint: plan.fingerprint });
      if (!response.deployment) fail(`Nothing was changed: ${sorted(problemsOfPlan(response.plan ?? {}))[0]?.message ?? "plan again"}`);
    },
    done: `Rolling ${name} back to deployment ${to}.`,
  });
}

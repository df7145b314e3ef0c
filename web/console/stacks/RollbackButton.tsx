import { call } from "../api/client";
import { fail } from "../api/errors";
import { ask } from "../frame/Dialog";
import { useAction } from "../parts/action";
import { swarmctl } from "../parts/Command";
import { ErrorNote } from "../parts/State";
import { PlanView } from "./PlanView";
import { ProblemList } from "./ProblemList";
import { problemsOfPlan, sorted } from "./problems";

interface Rollback {
  name: string;
  to: string;
  prune?: boolean;
}

/** Shows the plan of a rollback, and deploys exactly that. */
export function RollbackButton({ label, isPrimary, ...rollback }: Rollback & { label: string; isPrimary?: boolean }) {
  const planning = useAction();
  return (
    <div class="rollback">
      <button
        type="button"
        class={isPrimary ? "primary" : undefined}
        aria-disabled={planning.isBusy}
        onClick={() => planning.run(() => askToRollBack(rollback))}
      >
        {label}
      </button>
      <ErrorNote error={planning.error} />
    </div>
  );
}

async function askToRollBack({ name, to, prune }: Rollback) {
  const request = { stack: { name }, rollback_to: to, prune };
  const plan = await call("Stacks/Plan", request);
  const changed = plan.objects?.filter(({ action }) => action);
  ask({
    title: `Roll ${name} back to deployment ${to}?`,
    body: (
      <>
        <ProblemList problems={sorted(problemsOfPlan(plan))} />
        <PlanView name={name} plan={{ objects: changed }} />
        {changed?.some(({ action }) => action === "KEEP") && (
          <RollbackButton name={name} to={to} prune label="Prune: also remove the services that were added since" />
        )}
      </>
    ),
    command: swarmctl("stack", "rollback", "--to", to, ...(prune ? ["--prune"] : []), name),
    submit: "Roll back",
    isDangerous: prune,
    async run() {
      const response = await call("Stacks/Deploy", { ...request, fingerprint: plan.fingerprint });
      if (!response.deployment) fail(`Nothing was changed: ${sorted(problemsOfPlan(response.plan ?? {}))[0]?.message ?? "plan again"}`);
    },
    done: `Rolling ${name} back to deployment ${to}.`,
  });
}

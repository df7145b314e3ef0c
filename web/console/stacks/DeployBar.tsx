import type { ComponentChildren } from "preact";
import type { useAction } from "../parts/action";
import { ErrorNote } from "../parts/State";
import type { Problem } from "./problems";
import { canDeploy, type Review } from "./review";
import { Verdict } from "./Verdict";

interface Props<T> {
  action: ReturnType<typeof useAction>;
  /** The plan of the present input, if there is one. */
  current?: T;
  problems: Problem[];
  verb: string;
  deploy: (current: T) => Promise<unknown>;
  /** Further buttons. */
  children?: ComponentChildren;
}

/** The end of a form that plans a stack when it is submitted, and then deploys that plan. */
export function DeployBar<T extends Pick<Review, "plan" | "problems" | "isReplacement">>(props: Props<T>) {
  const { action, current, problems, verb, deploy, children } = props;
  const isReady = current && canDeploy(current);
  return (
    <div class="card deploy">
      <ErrorNote error={action.error} />
      <div class="heading">
        <Verdict current={current} problems={problems} isBusy={action.isBusy} />
        <div class="actions">
          {children}
          <button class={isReady ? undefined : "primary"} aria-disabled={action.isBusy}>
            Plan
          </button>
          <button
            type="button"
            class={isReady ? "primary" : undefined}
            disabled={!isReady}
            aria-disabled={action.isBusy}
            onClick={() => current && action.run(() => deploy(current))}
          >
            {verb}
          </button>
        </div>
      </div>
    </div>
  );
}

import type { ProcessSpec, ServiceSpec, SpecPlan, WillFitResponse } from "@contracts";
import { useSettled, useWatch } from "../api/watch";
import { Diff } from "../parts/Diff";
import { State } from "../parts/State";
import { counted, outOf } from "../text/format";
import { isProcess } from "./spec";

/** What a spec still lacks before it is worth planning. */
export function lackOf(spec: ServiceSpec): string | undefined {
  const process = spec.task?.generic?.payload as ProcessSpec | undefined;
  const program = process?.command ?? process?.args ?? spec.task?.container?.image;
  const lacking = [!spec.annotations?.name && "a name", !program && (isProcess(spec) ? "a command" : "an image")].filter(Boolean);
  return lacking.length ? `The service needs ${lacking.join(" and ")}.` : undefined;
}

/** Shows the errors, warnings, changes and fit of a spec while it is typed. */
export function Plan({ spec, serviceId, warnings = [] }: { spec: ServiceSpec; serviceId?: string; warnings?: string[] }) {
  const settled = useSettled(spec);
  const lack = lackOf(settled);
  const { response, error } = useWatch("Plans/Plan", !lack && { services: [{ spec: settled, service_id: serviceId }] });
  const plan = error ? undefined : response?.services?.[0];
  return (
    <section class="plan" aria-label="Plan" tabIndex={0}>
      <div role="status">
        {!plan && <State tone={error ? "bad" : "idle"}>{error ?? lack ?? "Planning…"}</State>}
        {plan?.fit && <Fit fit={plan.fit} />}
        {plan?.errors?.map(({ field, message }, index) => (
          <p key={index}>
            <State tone="bad">{message}</State> {field && <code>{field}</code>}
          </p>
        ))}
        {[...warnings, ...(plan?.warnings ?? []).map(({ message }) => message)].map((message, index) => (
          <p key={index}>
            <State tone="warning">{message}</State>
          </p>
        ))}
      </div>
      {plan && <Changes plan={plan} />}
    </section>
  );
}

export function Fit({ fit }: { fit: WillFitResponse }) {
  return (
    <>
      <State tone={fit.reason ? "warning" : "good"}>
        <b>{outOf(fit.fitting_tasks, fit.wanted_tasks)} would fit</b>
      </State>
      {fit.reason && <small>{fit.reason.summary}</small>}
      {fit.held_tasks && <small>{counted(fit.held_tasks, "task")} would keep the old spec until capacity is available.</small>}
    </>
  );
}

export function Changes({ plan: { changes, replaces_tasks: replacesTasks } }: { plan: SpecPlan }) {
  if (!changes) return null;
  return (
    <details>
      <summary>
        {counted(changes.length, "change")}
        {replacesTasks && "; tasks will be replaced"}
      </summary>
      <Diff changes={changes} />
    </details>
  );
}

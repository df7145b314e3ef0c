import type { DeploymentStep } from "@contracts";

/** The services by when they start: each group needs only earlier ones. Steps come after their dependencies. */
export function startOrder(steps: DeploymentStep[] = []): DeploymentStep[][] {
  const groups: DeploymentStep[][] = [];
  const groupOf = new Map<string | undefined, number>();
  for (const step of steps.filter(({ action }) => action !== "REMOVE")) {
    const group = Math.max(-1, ...(step.depends_on ?? []).map(({ service }) => groupOf.get(service) ?? -1)) + 1;
    groupOf.set(step.service, group);
    (groups[group] ??= []).push(step);
  }
  return groups;
}

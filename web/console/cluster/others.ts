import type { ClusterProblem, ClusterStatusResponse, Incident } from "@contracts";
import type { ListedStack } from "../stacks/StackList";
import { counted } from "../text/format";

export type OtherTrouble = Pick<ClusterProblem, "subject" | "summary" | "page" | "severity">;

// These have rows of their own, with more to see and to do.
const SHOWN_ELSEWHERE = new Set(["service", "node", "network", "manager"]);

/** The problems that the lists of services, nodes and managers do not show: the worst of each kind. */
export function otherTroubles(status?: ClusterStatusResponse): OtherTrouble[] {
  const problems = status?.problems?.filter(({ kind = "" }) => !SHOWN_ELSEWHERE.has(kind)) ?? [];
  const kinds = [...new Set(problems.map(({ kind }) => kind))];
  return kinds.flatMap((kind) => firstOf(problems.filter((problem) => problem.kind === kind)));
}

/** The same for a user who cannot read the cluster's status: from the incidents, and from the stacks, which do not wait for one. */
export function troublesOfTeam(stacks: ListedStack[], incidents: Incident[] = []): OtherTrouble[] {
  const open = incidents.filter(({ kind = "" }) => !SHOWN_ELSEWHERE.has(kind));
  const ofStacks = stacks
    .filter((stack) => stack.has_failed_restore ?? stack.is_being_restored ?? (stack.tone === "bad" && !stack.failing_services))
    .flatMap((stack) => problemOf(stack, open) ?? []);
  return otherTroubles({ problems: [...open, ...ofStacks] });
}

function problemOf(stack: ListedStack, open: Incident[]): ClusterProblem | undefined {
  const { name = "", routes, deployment } = stack;
  const problem = { kind: "stack", subject: name, page: `stacks/${encodeURIComponent(name)}` };
  if (stack.is_being_restored) return { ...problem, severity: "WARNING", detail: "A restore is in progress, which stops the stack." };
  if (stack.has_failed_restore)
    return { ...problem, severity: "CRITICAL", detail: "The stack does not run, because a restore has failed." };
  if (deployment?.state === "FAILED")
    return { ...problem, severity: "WARNING", detail: `Deployment ${deployment.number ?? ""} has failed: ${deployment.message ?? ""}` };
  const route = routes?.find((row) => row.problem && !open.some(({ subject }) => subject === row.service_name));
  return route && { ...problem, severity: "CRITICAL", detail: route.problem };
}

function firstOf([first, ...rest]: ClusterProblem[]): OtherTrouble[] {
  if (!first) return [];
  const text = first.detail ?? `${first.summary ?? ""}. ${first.fix ?? ""}`;
  return [{ ...first, summary: rest.length ? `${text} (and ${counted(rest.length, "more problem")})` : text }];
}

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
    .filter(({ name, tone, failing_services: failing }) => tone === "bad" && !failing && !open.some(({ subject }) => subject === name))
    .map(({ name = "", routes, deployment }): ClusterProblem => {
      const route = routes.find(({ problem }) => problem);
      const detail = route?.problem ?? `Deployment ${deployment?.number ?? ""} has failed: ${deployment?.message ?? ""}`;
      return { kind: "stack", subject: name, page: `stacks/${encodeURIComponent(name)}`, detail, severity: route ? "CRITICAL" : "WARNING" };
    });
  return otherTroubles({ problems: [...open, ...ofStacks] });
}

function firstOf([first, ...rest]: ClusterProblem[]): OtherTrouble[] {
  if (!first) return [];
  const text = first.detail ?? `${first.summary ?? ""}. ${first.fix ?? ""}`;
  return [{ ...first, summary: rest.length ? `${text} (and ${counted(rest.length, "more problem")})` : text }];
}

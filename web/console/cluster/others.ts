import type { ClusterProblem, ClusterStatusResponse } from "@contracts";
import { useWatch } from "../api/watch";
import { counted } from "../text/format";

export type OtherTrouble = Pick<ClusterProblem, "subject" | "summary" | "page" | "severity">;

// These have rows of their own, with more to see and to do.
const SHOWN_ELSEWHERE = new Set(["service", "node", "network", "manager"]);

/** The problems that the lists of services, nodes and managers do not show: the worst of each kind. */
export function useOtherTroubles(seesCluster: boolean, status?: ClusterStatusResponse) {
  const coordination = useWatch("CoordinationOverview/Status", seesCluster && {});
  const problems = status?.problems?.filter(({ kind = "" }) => !SHOWN_ELSEWHERE.has(kind)) ?? [];
  const kinds = [...new Set(problems.map(({ kind }) => kind))];
  const troubles = kinds.flatMap((kind) => firstOf(problems.filter((problem) => problem.kind === kind)));
  if (coordination.response?.addresses && !coordination.response.has_leader) {
    const summary = "It has no leader, so clients cannot write.";
    troubles.push({ subject: "Coordination", page: "coordination", summary, severity: "CRITICAL" });
  }
  return { troubles, watched: [coordination] };
}

function firstOf([first, ...rest]: ClusterProblem[]): OtherTrouble[] {
  if (!first) return [];
  const text = first.detail ?? `${first.summary}. ${first.fix}`;
  return [{ ...first, summary: rest.length ? `${text} (and ${counted(rest.length, "more problem")})` : text }];
}

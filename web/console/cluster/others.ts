import type { ClusterProblem, ClusterStatusResponse } from "@contracts";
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

function firstOf([first, ...rest]: ClusterProblem[]): OtherTrouble[] {
  if (!first) return [];
  const text = first.detail ?? `${first.summary ?? ""}. ${first.fix ?? ""}`;
  return [{ ...first, summary: rest.length ? `${text} (and ${counted(rest.length, "more problem")})` : text }];
}

import type { RouteRow, StackRow } from "@contracts";
import type { Tone } from "../parts/State";
import { counted, outOf } from "../text/format";

/** A stack's state in a few words: the most harmful thing that is true of it. A past deployment says nothing about the present. */
export function healthOf(stack: StackRow, routes: RouteRow[] | undefined): [Tone, string] {
  const { services = 0, ready_services: ready = 0, failing_services: failing, stopped_services: stopped, deployment } = stack;
  const isDeploying = deployment !== undefined && (deployment.state ?? "RUNNING") === "RUNNING";
  if (stack.has_failed_restore) return ["bad", "restore failed"];
  if (stack.is_being_restored) return ["warning", "being restored"];
  if (failing) return ["bad", `${counted(failing, "service")} failing`];
  if (isDeploying) return ["busy", "deploying"];
  if (deployment?.state === "FAILED") return ["bad", "deployment failed"];
  // Jobs are not stopped, so this is also a stack that was stopped as a whole. Its routes have no tasks.
  if (stopped) return ["idle", stopped < services ? `${outOf(stopped, services)} services stopped` : "stopped"];
  if (routes?.some(({ problem }) => problem)) return ["bad", "a route has a problem"];
  if (ready < services) return ["warning", `${outOf(ready, services)} services ready`];
  if (!routes) return ["idle", "routes unknown"];
  return services > 0 ? ["good", "running"] : ["idle", "no services"];
}

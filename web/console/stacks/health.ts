import type { RouteRow, StackRow } from "@contracts";
import type { Tone } from "../parts/State";
import { counted, outOf } from "../text/format";

/** A stack's state in a few words: the most harmful thing that is true of it. A past deployment says nothing about the present. */
export function healthOf(stack: StackRow, routes: RouteRow[] = []): [Tone, string] {
  const { services = 0, ready_services: ready = 0, failing_services: failing, stopped_services: stopped, deployment } = stack;
  const isDeploying = deployment !== undefined && (deployment.state ?? "RUNNING") === "RUNNING";
  if (failing) return ["bad", `${counted(failing, "service")} failing`];
  if (isDeploying) return ["busy", "deploying"];
  if (stopped) return ["idle", stopped < services ? `${outOf(stopped, services)} services stopped` : "stopped"];
  if (routes.some(({ problem }) => problem)) return ["bad", "a route has a problem"];
  if (deployment?.state === "FAILED") return ["bad", "deployment failed"];
  if (ready < services) return ["warning", `${outOf(ready, services)} services ready`];
  return services > 0 ? ["good", "running"] : ["idle", "no services"];
}

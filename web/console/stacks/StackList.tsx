import type { RouteRow, StackRow } from "@contracts";
import { useWatch } from "../api/watch";
import { StackLink } from "../frame/Links";
import { pathTo } from "../frame/route";
import type { Tone } from "../parts/State";
import { Detailed, Table } from "../parts/Table";
import { Ago } from "../parts/Time";
import { Sites } from "../routes/RouteTable";
import { NOTHING, outOf, visible } from "../text/format";
import { usePermissions } from "../users/permissions";
import { DeploymentState, StackState } from "./DeploymentState";
import { healthOf } from "./health";
import { DEPLOY_PATH } from "./names";

const BY_HARM: Tone[] = ["bad", "warning", "busy", "good", "idle"];

export interface ListedStack extends StackRow {
  /** Absent while they are unknown. */
  routes?: RouteRow[];
  tone: Tone;
}

export function useRoutesByStack() {
  const { response, error } = useWatch("HttpRoutes/List", {});
  const byStack = new Map<string | undefined, RouteRow[]>();
  for (const route of response?.routes ?? []) {
    const routes = byStack.get(route.stack) ?? [];
    routes.push(route);
    byStack.set(route.stack, routes);
  }
  return { response, error, of: (stack?: string) => response && (byStack.get(stack) ?? []) };
}

/** All stacks with their routes, the most troubled first. */
export function useStacks() {
  const list = useWatch("Stacks/List", {});
  const allRoutes = useRoutesByStack();
  const stacks = (list.response?.stacks ?? []).map((stack): ListedStack => {
    const routes = allRoutes.of(stack.name);
    return { ...stack, routes, tone: healthOf(stack, routes)[0] };
  });
  return { ...list, routes: allRoutes, stacks: stacks.sort((a, b) => BY_HARM.indexOf(a.tone) - BY_HARM.indexOf(b.tone)) };
}

export function DeployButton() {
  return usePermissions().hasAnywhere("OPERATOR") ? (
    <a class="button primary" href={pathTo("stacks", DEPLOY_PATH)}>
      Deploy a stack
    </a>
  ) : null;
}

export function StackList({ stacks }: { stacks: ListedStack[] }) {
  return (
    <Table
      rows={stacks}
      keyOf={(stack) => stack.name}
      empty="There are no stacks yet. A stack is the services, networks, secrets and configs of one compose file."
      guide="concepts/stacks"
      columns={[
        ["Name", (stack) => <StackLink name={stack.name} />],
        ["State", (stack) => <StackState stack={stack} routes={stack.routes} />, "unbroken"],
        ["URLs", (stack) => <Sites routes={stack.routes ?? []} />, "extra"],
        [
          "Services ready",
          (stack) => outOf(Math.max(0, (stack.ready_services ?? 0) - (stack.stopped_services ?? 0)), stack.services),
          "extra number",
        ],
        [
          "Latest deployment",
          ({ deployment }) =>
            deployment ? (
              <Detailed detail={visible(deployment.message ?? "")}>
                <DeploymentState deployment={deployment} /> <Ago time={deployment.ended_at ?? deployment.started_at} />
              </Detailed>
            ) : (
              NOTHING
            ),
          "wide",
        ],
      ]}
    />
  );
}

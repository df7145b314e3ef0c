import { call } from "../api/client";
import { useWatch } from "../api/watch";
import { ask } from "../frame/Dialog";
import { goTo, pathTo } from "../frame/route";
import { swarmctl } from "../parts/Command";
import { Chips, Page } from "../parts/Layout";
import { ErrorNote, Pending } from "../parts/State";
import { usePermissions } from "../users/permissions";
import { Deployments } from "./Deployments";
import { StackState } from "./DeploymentState";
import { DEPLOY_PATH, STACK_LABEL } from "./names";
import { StackBackups } from "./StackBackups";
import { useRoutesByStack } from "./StackList";
import { StackLogs } from "./StackLogs";
import { StackOverview } from "./StackOverview";
import { StopButtons } from "./StopButtons";
import { explained } from "./support";

const TABS = ["Overview", "Logs", "History", "Backups"];

export function StackPage({ name, tab }: { name: string; tab?: string }) {
  const permissions = usePermissions();
  const stack = useWatch("Stacks/Get", { name, with_volumes: true });
  const routes = useRoutesByStack().of(name);
  if (!stack.response)
    return (
      <Page title={name}>
        {tab === "backups" && stack.code === "NotFound" ? <StackBackups name={name} /> : <Pending error={explained(stack)} />}
      </Page>
    );

  const { services = [], volumes, summary } = stack.response;
  const canChange =
    permissions.has("OPERATOR", { [STACK_LABEL]: name }) ||
    (services.length > 0 && services.every((service) => permissions.has("OPERATOR", service.labels)));
  const current = TABS.find((title) => title.toLowerCase() === tab) ?? "Overview";
  const actions = (
    <>
      <a class="button primary" href={pathTo("stacks", DEPLOY_PATH, name)}>
        Edit
      </a>
      {!stack.response.why_blocked && <StopButtons name={name} services={services} />}
      <button class="destructive" onClick={() => remove(name, volumes)}>
        Remove
      </button>
    </>
  );
  return (
    <Page title={name} state={<StackState stack={summary} routes={routes} />} actions={canChange && actions}>
      <ErrorNote error={stack.error} />
      <nav class="tabs" aria-label="Stack">
        {TABS.map((title) => (
          <a key={title} href={pathTo("stacks", name, title.toLowerCase())} aria-current={title === current ? "page" : undefined}>
            {title}
          </a>
        ))}
      </nav>
      {current === "Overview" && <StackOverview name={name} stack={stack.response} routes={routes} canChange={canChange} />}
      {current === "Logs" && <StackLogs name={name} services={services} />}
      {current === "History" && <Deployments name={name} canChange={canChange} />}
      {current === "Backups" && <StackBackups name={name} />}
    </Page>
  );
}

function remove(name: string, volumes?: string[]) {
  let kept: string[] = [];
  ask({
    title: `Remove the stack ${name}?`,
    body: (
      <>
        <p>Its services, networks, secrets and configs are removed. Volumes stay, with their data.</p>
        {volumes && <Chips of={volumes} />}
      </>
    ),
    command: swarmctl("stack", "rm", name),
    submit: "Remove",
    isDangerous: true,
    async run() {
      kept = (await call("Stacks/Remove", { name })).warnings ?? [];
      goTo("stacks");
    },
    done: () => [`Removed ${name}.`, ...kept].join(" "),
  });
}

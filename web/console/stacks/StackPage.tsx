import type { Deployment, GetStackResponse, ServiceRow } from "@contracts";
import { call } from "../api/client";
import { useWatch } from "../api/watch";
import { ask } from "../frame/Dialog";
import { ServiceLink } from "../frame/Links";
import { goTo, pathTo } from "../frame/route";
import { Command, swarmctl } from "../parts/Command";
import { Card, Chips, Page } from "../parts/Layout";
import { ErrorNote, Pending, State } from "../parts/State";
import { Detailed, Table } from "../parts/Table";
import { Ago } from "../parts/Time";
import { RouteTable } from "../routes/RouteTable";
import { SERVICE_COLUMNS } from "../services/ServicesPage";
import { Ports } from "../services/ServiceState";
import { count, visible } from "../text/format";
import { UsageCharts } from "../usage/UsageCharts";
import { useRights } from "../users/permissions";
import { Access } from "./Access";
import { Deployments } from "./Deployments";
import { actionText, StackState, StepState } from "./DeploymentState";
import { DEPLOY_PATH, STACK_LABEL } from "./names";
import { StackBackups } from "./StackBackups";
import { StackLogs } from "./StackLogs";
import { StopButtons } from "./StopButtons";
import { explained } from "./support";

export function StackPage({ name, tab }: { name: string; tab?: string }) {
  const rights = useRights();
  const stack = useWatch("Stacks/Get", { name });
  if (!stack.response)
    return (
      <Page title={name}>
        {tab === "backups" && stack.code === "NotFound" ? <StackBackups name={name} /> : <Pending error={explained(stack)} />}
      </Page>
    );

  const { services = [], deployment, volumes } = stack.response;
  const canChange =
    rights.has("OPERATOR", { [STACK_LABEL]: name }) ||
    (services.length > 0 && services.every((service) => rights.has("OPERATOR", service.labels)));
  const isOverview = tab !== "logs" && tab !== "backups";
  const actions = (
    <>
      <a class="button" href={pathTo("stacks", DEPLOY_PATH, name)}>
        Edit
      </a>
      <StopButtons name={name} services={services} />
      <button class="destructive" onClick={() => remove(name, volumes)}>
        Remove
      </button>
    </>
  );
  return (
    <Page title={name} state={<StackState services={services} deployment={deployment} />} actions={canChange && actions}>
      <ErrorNote error={stack.error} />
      <nav class="tabs" aria-label="Stack">
        <a href={pathTo("stacks", name)} aria-current={isOverview ? "page" : undefined}>
          Overview
        </a>
        <a href={pathTo("stacks", name, "logs")} aria-current={tab === "logs" ? "page" : undefined}>
          Logs
        </a>
        <a href={pathTo("stacks", name, "backups")} aria-current={tab === "backups" ? "page" : undefined}>
          Backups
        </a>
      </nav>
      {tab === "logs" && <StackLogs name={name} services={services} />}
      {tab === "backups" && <StackBackups name={name} />}
      {isOverview && <Overview name={name} stack={stack.response} canChange={canChange} />}
    </Page>
  );
}

function Overview({ name, stack, canChange }: { name: string; stack: GetStackResponse; canChange: boolean }) {
  const { services = [], deployment, volumes, pending = [] } = stack;
  const ids = new Set(services.map(({ id }) => id));
  const routes = useWatch("HttpRoutes/List", {}).response?.routes?.filter((route) => ids.has(route.service_id)) ?? [];
  return (
    <>
      {pending
        .filter(({ message }) => message)
        .map(({ service, message = "" }) => (
          <p key={service} class="note" role="status">
            <State tone="busy">
              {service}: {visible(message)}
            </State>
          </p>
        ))}
      {routes.length > 0 && (
        <Card title="Routes">
          <RouteTable rows={routes} />
        </Card>
      )}
      {deployment && <Steps deployment={deployment} services={services} />}
      <Card title="Services">
        <Table
          rows={services}
          keyOf={(service) => service.id}
          empty="The stack has no services."
          columns={[...SERVICE_COLUMNS, ["Ports", (service) => <Ports service={service} />, "extra"]]}
        />
      </Card>
      {volumes && (
        <Card title="Volumes">
          <Chips of={volumes} />
        </Card>
      )}
      <UsageCharts of="STACK" id={name} />
      {deployment && <Deployments name={name} canChange={canChange} />}
      <Access name={name} />
      <Command line={swarmctl("stack", "services", name)} />
    </>
  );
}

function Steps({ deployment, services }: { deployment: Deployment; services: ServiceRow[] }) {
  const ids = new Map(services.map(({ name, id }) => [name, id]));
  const time = (
    <small>
      {deployment.ended_at ? "ended" : "started"} <Ago time={deployment.ended_at ?? deployment.started_at} />
    </small>
  );
  return (
    <Card title={`Deployment ${count(deployment.number)}`} actions={time}>
      {deployment.state === "FAILED" && deployment.message && (
        <p class="note bad" role="status">
          <State tone="bad">{visible(deployment.message)}</State>
        </p>
      )}
      <Table
        rows={deployment.steps}
        keyOf={(step) => step.service}
        empty="The deployment changes no service."
        columns={[
          ["Service", (step) => <ServiceLink id={ids.get(step.service)} name={step.service} />],
          ["Action", (step) => actionText(step.action)],
          [
            "Progress",
            (step) => (
              <Detailed detail={visible(step.message ?? "")}>
                <StepState step={step} />
              </Detailed>
            ),
            "wide",
          ],
        ]}
      />
    </Card>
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

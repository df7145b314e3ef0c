import type { GetStackResponse, RouteRow, ServiceRow } from "@contracts";
import { useWatch } from "../api/watch";
import { Installed } from "../catalog/Installed";
import { ServiceTrouble } from "../cluster/Troubles";
import { pathTo } from "../frame/route";
import { Command, swarmctl } from "../parts/Command";
import { Card, Chips, Facts } from "../parts/Layout";
import { State } from "../parts/State";
import { Table } from "../parts/Table";
import { Ago } from "../parts/Time";
import { RouteTable, Sites } from "../routes/RouteTable";
import { SERVICE_COLUMNS } from "../services/ServicesPage";
import { Ports, toneOfService } from "../services/ServiceState";
import { visible } from "../text/format";
import { useUsageColumns } from "../usage/current";
import { UsageCharts } from "../usage/UsageCharts";
import { copiesOf, COPY_COLUMNS } from "../volumes/copies";
import { ScheduleState } from "../volumes/Operations";
import { Access } from "./Access";
import { Dependencies } from "./Dependencies";
import { DeploymentState } from "./DeploymentState";
import { LatestDeployment } from "./LatestDeployment";

// Each one opens several calls, and a tab has a limit.
const MAX_TROUBLES = 5;

interface Props {
  name: string;
  stack: GetStackResponse;
  routes?: RouteRow[];
  canChange: boolean;
}

export function StackOverview({ name, stack, routes = [], canChange }: Props) {
  const { services = [], deployment, pending = [] } = stack;
  const deployments = useWatch("Stacks/History", !!deployment && { name }).response?.deployments ?? [];
  const markers = deployments.map(({ number = "", started_at, state }) => ({
    at: started_at,
    summary: `deployment ${number}`,
    trouble: state === "FAILED",
  }));
  const usage = useUsageColumns("SERVICE", services);
  return (
    <>
      {pending
        .filter(({ message }) => message)
        .map(({ service, message = "" }) => (
          <p key={service} class="note busy" role="status">
            <State tone="busy">
              {service}: {visible(message)}
            </State>
          </p>
        ))}
      {(stack.why_blocked ?? stack.summary?.has_failed_restore) && (
        <p class="note bad" role="status">
          <State tone="bad">
            {stack.why_blocked
              ? "The stack does not start until a restore is complete."
              : "A restore has failed, and has left the stack stopped."}
          </State>
          <a href={pathTo("stacks", name, "backups")}>View the restore</a>
        </p>
      )}
      <Summary name={name} stack={stack} routes={routes} author={deployments[0]?.author} />
      {deployment && deployment.state !== "SUCCEEDED" && (
        <LatestDeployment name={name} deployment={deployment} services={services} canChange={canChange} />
      )}
      <Troubles services={services} />
      {stack.package && <Installed key={name} stack={name} installed={stack.package} canChange={canChange} />}
      <Card title="Services">
        <Table
          rows={services}
          keyOf={(service) => service.id}
          empty="The stack has no services."
          columns={[...SERVICE_COLUMNS, ...usage, ["Ports", (service) => <Ports service={service} />, "extra"]]}
        />
      </Card>
      <Dependencies stack={name} steps={deployment?.steps} services={services} />
      {routes.length > 0 && (
        <Card title="Routes">
          <RouteTable rows={routes} />
        </Card>
      )}
      <Volumes stack={stack} />
      <UsageCharts of="STACK" id={name} changes={markers} />
      <Access name={name} canShare={canChange && !!stack.package} />
      <Command line={swarmctl("stack", "services", name)} />
    </>
  );
}

function Summary({ name, stack, routes, author }: { name: string; stack: GetStackResponse; routes: RouteRow[]; author?: string }) {
  const { deployment, local_volumes: volumes } = stack;
  const backups = useWatch("StackBackups/Status", { name }).response;
  const schedule = backups?.schedule;
  const lastBackup = (
    <a href={pathTo("stacks", name, "backups")}>{schedule?.succeeded_at ? <Ago time={schedule.succeeded_at} /> : "none yet"}</a>
  );
  return (
    <Facts
      of={{
        ...(routes.length > 0 && { URLs: <Sites routes={routes} /> }),
        ...(deployment && {
          [`Deployment ${deployment.number ?? ""}`]: (
            <>
              <DeploymentState deployment={deployment} /> <Ago time={deployment.ended_at ?? deployment.started_at} />
              {author && ` by ${author}`}
            </>
          ),
        }),
        ...(backups && {
          Backups: schedule ? <ScheduleState schedule={schedule} /> : <State tone={volumes ? "warning" : "idle"}>not scheduled</State>,
        }),
        ...(schedule && { "Last backup": lastBackup }),
      }}
    />
  );
}

function Troubles({ services }: { services: ServiceRow[] }) {
  const [failing = [], waiting = []] = ["bad", "warning"].map((tone) => services.filter((service) => toneOfService(service) === tone));
  if (failing.length + waiting.length === 0) return null;
  return (
    <Card title="Needs attention" tone={failing.length > 0 ? "bad" : "warning"}>
      {[...failing, ...waiting].slice(0, MAX_TROUBLES).map((service) => (
        <ServiceTrouble key={service.id} service={service} />
      ))}
    </Card>
  );
}

function Volumes({ stack: { volumes, local_volumes: known = [] } }: { stack: GetStackResponse }) {
  if (!volumes) return null;
  const others = volumes.filter((name) => !known.some((volume) => volume.name === name));
  return (
    <Card title="Volumes">
      {others.length > 0 && <Chips of={others} />}
      {known.length > 0 && (
        <Table rows={copiesOf(known)} keyOf={(copy) => [copy.name, copy.node_id].join()} empty="" columns={COPY_COLUMNS} />
      )}
    </Card>
  );
}

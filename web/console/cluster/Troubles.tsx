import type { CheckFinding, ManagersStatus, NodeRows, ServiceRow, ServiceRows } from "@contracts";
import { NodeLink, ServiceLink } from "../frame/Links";
import { pathTo } from "../frame/route";
import { hasTrouble, ManagersTrouble } from "../nodes/ManagersTrouble";
import { NodeState, NodeTrouble } from "../nodes/NodeState";
import { Card } from "../parts/Layout";
import { State } from "../parts/State";
import { ServiceState, taskCount, toneOfService } from "../services/ServiceState";
import { ServiceIncident } from "../services/Why";
import { counted } from "../text/format";
import { type OtherTrouble } from "./others";

interface Props {
  services?: ServiceRows;
  nodes?: NodeRows;
  managers?: ManagersStatus;
  others: OtherTrouble[];
  /** Whether all requests have a response. */
  isComplete: boolean;
}

// Other warnings are only advice, and are shown on the node's page.
const isFailure = ({ name, level }: CheckFinding) => level === "ERROR" || name === "network";

/** What is wrong, why, and what to do. */
export function Troubles({ services, nodes, managers, others, isComplete }: Props) {
  const illNodes = nodes?.rows?.filter((node) => node.state !== "READY" || node.findings?.some(isFailure)) ?? [];
  const moreNodes = (nodes?.total ?? 0) - illNodes.length;
  const moreServices = (services?.total ?? 0) - (services?.rows?.length ?? 0);
  const nodesLink = moreNodes > 0 && (
    <a href={pathTo("nodes")}>{illNodes.length ? counted(moreNodes, "more node") : `${counted(moreNodes, "node")} with warnings`}</a>
  );
  if (!services?.total && illNodes.length === 0 && !hasTrouble(managers) && others.length === 0) {
    return isComplete ? (
      <p class="note good">
        <State tone="good">
          <b>All is well.</b> Nothing is pending or failing.
        </State>
        {nodesLink}
      </p>
    ) : null;
  }
  const failing = services?.rows?.filter((service) => toneOfService(service) === "bad") ?? [];
  const isCritical = failing.length > 0 || illNodes.length > 0 || others.some(({ severity }) => severity === "CRITICAL");
  return (
    <Card
      title="Needs attention"
      tone={isCritical ? "bad" : "warning"}
      actions={
        <>
          {moreServices > 0 && <a href={pathTo("services")}>{counted(moreServices, "more service")}</a>}
          {nodesLink}
        </>
      }
    >
      {managers && hasTrouble(managers) && (
        <div class="trouble">
          <div>
            <a href={pathTo("managers")}>Managers</a>
          </div>
          <ManagersTrouble status={managers} />
        </div>
      )}
      {failing.map((service) => (
        <ServiceTrouble key={service.id} service={service} />
      ))}
      {illNodes.map((node) => (
        <div key={node.id} class="trouble">
          <div>
            <NodeLink {...node} />
            <NodeState node={node} />
          </div>
          <NodeTrouble node={node} />
        </div>
      ))}
      {others.map(({ subject = "", page = "", summary, severity }) => (
        <div key={`${page} ${subject}`} class="trouble">
          <div>
            <a href={`#/${page}`}>{subject}</a>
            {severity === "CRITICAL" ? <State tone="bad">critical</State> : <State tone="warning">warning</State>}
          </div>
          <p>{summary}</p>
        </div>
      ))}
      {services?.rows
        ?.filter((service) => !failing.includes(service))
        .map((service) => (
          <ServiceTrouble key={service.id} service={service} />
        ))}
    </Card>
  );
}

export function ServiceTrouble({ service }: { service: ServiceRow }) {
  return (
    <div class="trouble">
      <div>
        <ServiceLink {...service} />
        <ServiceState service={service} />
        <small>Tasks: {taskCount(service)}</small>
      </div>
      <ServiceIncident service={service} isBrief />
    </div>
  );
}

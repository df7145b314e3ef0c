import type { Deployment, ServiceRow } from "@contracts";
import { useWatch } from "../api/watch";
import { ServiceLink } from "../frame/Links";
import { pathTo } from "../frame/route";
import { Card } from "../parts/Layout";
import { Detailed, Table } from "../parts/Table";
import { Ago } from "../parts/Time";
import { count, visible } from "../text/format";
import { actionText, StepState } from "./DeploymentState";
import { RollbackButton } from "./RollbackButton";

interface Props {
  name: string;
  deployment: Deployment;
  services: ServiceRow[];
  canChange: boolean;
}

/** A deployment that is in progress or has failed: its steps, and the way back. */
export function LatestDeployment({ name, deployment, services, canChange }: Props) {
  const ids = new Map(services.map((service) => [service.name, service.id]));
  const target = useWatch("Stacks/History", canChange && { name }).response?.rollback_target;
  const hasFailed = deployment.state === "FAILED";
  const actions = (
    <>
      <small>
        {deployment.ended_at ? "ended" : "started"} <Ago time={deployment.ended_at ?? deployment.started_at} />
      </small>
      {hasFailed && (
        <a class="button" href={pathTo("stacks", name, "logs")}>
          View logs
        </a>
      )}
      {target && <RollbackButton name={name} to={target} isPrimary={hasFailed} label={`Roll back to ${target}`} />}
    </>
  );
  return (
    <Card title={`Deployment ${count(deployment.number)}`} tone={hasFailed ? "bad" : "busy"} actions={actions}>
      <Table
        rows={deployment.steps?.filter(({ action, state }) => action ?? state !== "DONE")}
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

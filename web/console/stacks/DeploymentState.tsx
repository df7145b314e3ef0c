import type { Deployment, Deployment_State, DeploymentStep, DeploymentStep_State, PlannedObject_Action, ServiceRow } from "@contracts";
import { State, type Tone } from "../parts/State";
import { toneOfService } from "../services/ServiceState";
import { numberOf } from "../text/format";
import { isStopped } from "./names";

const DEPLOYMENTS: Record<Deployment_State, [Tone, string]> = {
  RUNNING: ["busy", "deploying"],
  SUCCEEDED: ["good", "deployed"],
  FAILED: ["bad", "failed"],
};

const STEPS: Record<DeploymentStep_State, [Tone, string]> = {
  WAITING: ["idle", "waiting"],
  APPLIED: ["busy", "in progress"],
  DONE: ["good", "done"],
  FAILED: ["bad", "failed"],
  SKIPPED: ["warning", "skipped"],
};

const ACTIONS: Record<PlannedObject_Action, string> = {
  NONE: "no change",
  CREATE: "create",
  UPDATE: "update",
  REMOVE: "remove",
  RUN: "run again",
  KEEP: "keep",
};

export const actionText = (action: PlannedObject_Action = "NONE"): string => ACTIONS[action];

export function DeploymentState({ deployment: { state = "RUNNING" } }: { deployment: Deployment }) {
  const [tone, text] = DEPLOYMENTS[state];
  return <State tone={tone}>{text}</State>;
}

/** A deployment that has succeeded says nothing about the present. */
export function StackState({ services, deployment }: { services: ServiceRow[]; deployment?: Deployment }) {
  if (services.some(isStopped) && deployment?.state !== "RUNNING") {
    return <State tone="idle">{services.some((service) => numberOf(service.running_tasks) > 0) ? "partly stopped" : "stopped"}</State>;
  }
  const tones = services.map(toneOfService);
  const worst = (["bad", "warning"] as const).find((tone) => tones.includes(tone));
  if (worst && (!deployment || deployment.state === "SUCCEEDED")) return <State tone={worst}>needs attention</State>;
  return deployment ? <DeploymentState deployment={deployment} /> : null;
}

export function StepState({ step: { state = "WAITING" } }: { step: DeploymentStep }) {
  const [tone, text] = STEPS[state];
  return <State tone={tone}>{text}</State>;
}

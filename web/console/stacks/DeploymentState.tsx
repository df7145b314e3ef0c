import type {
  Deployment,
  Deployment_State,
  DeploymentStep,
  DeploymentStep_State,
  PlannedObject_Action,
  RouteRow,
  StackRow,
} from "@contracts";
import { State, type Tone } from "../parts/State";
import { healthOf } from "./health";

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

export function StackState({ stack, routes }: { stack?: StackRow; routes?: RouteRow[] }) {
  if (!stack) return null;
  const [tone, text] = healthOf(stack, routes);
  return <State tone={tone}>{text}</State>;
}

export function StepState({ step: { state = "WAITING" } }: { step: DeploymentStep }) {
  const [tone, text] = STEPS[state];
  return <State tone={tone}>{text}</State>;
}

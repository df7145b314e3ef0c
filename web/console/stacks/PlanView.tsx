import type { PlannedObject, PlannedObject_Action, PlannedVolume, StackPlan } from "@contracts";
import { Changes, Fit } from "../editor/Plan";
import { Card, Chips } from "../parts/Layout";
import { State, type Tone } from "../parts/State";
import { Detailed, Table } from "../parts/Table";
import { actionText } from "./DeploymentState";

const TONES: Record<PlannedObject_Action, Tone> = {
  NONE: "idle",
  KEEP: "idle",
  CREATE: "good",
  UPDATE: "busy",
  RUN: "busy",
  REMOVE: "bad",
};

export function PlanView({ name, plan: { objects, volumes, owner } }: { name?: string; plan: StackPlan }) {
  return (
    <>
      <Card title={`Plan for ${name ?? "the stack"}`}>
        {owner && (
          <p>
            The stack belongs to <Chips of={[owner]} />
          </p>
        )}
        <Table
          rows={objects}
          keyOf={({ kind, plan }) => [kind, plan?.name].join("/")}
          empty="Nothing is planned."
          columns={[
            ["Name", ({ kind, plan }) => <Detailed detail={kind}>{plan?.name}</Detailed>],
            ["Action", ({ action = "NONE" }) => <State tone={TONES[action]}>{actionText(action)}</State>],
            ["Details", (object) => <Details {...object} />, "wide"],
          ]}
        />
      </Card>
      {volumes && (
        <Card title="Volumes">
          <Table
            rows={volumes}
            keyOf={(volume) => volume.name}
            empty="The stack has no volumes."
            columns={[
              ["Name", (volume) => volume.name],
              ["Used by", (volume) => <Chips of={volume.services} />],
              ["Data", placeOf, "wide"],
            ]}
          />
        </Card>
      )}
    </>
  );
}

function Details({ action, plan: { fit, changes, replaces_tasks: replacesTasks } = {} }: PlannedObject) {
  return (
    <div class="plan">
      {action === "KEEP" && "It is not in the file. Prune removes it."}
      {replacesTasks && (
        <p>
          <State tone="warning">Its tasks restart.</State>
        </p>
      )}
      {fit && <Fit fit={fit} />}
      <Changes plan={{ changes }} />
    </div>
  );
}

function placeOf({ nodes, pinned }: PlannedVolume): string {
  if (pinned) return nodes ? `On ${nodes.join(", ")}, where its tasks stay.` : "New. Its tasks stay on the node where it is created.";
  return `${nodes ? `On ${nodes.join(", ")}. ` : ""}Each node has its own, unless a driver provides it.`;
}

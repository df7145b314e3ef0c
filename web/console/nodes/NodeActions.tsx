import type { NodeRow } from "@contracts";
import { call } from "../api/client";
import { useWatch } from "../api/watch";
import { ask, askToRemove } from "../frame/Dialog";
import { goTo } from "../frame/route";
import { swarmctl } from "../parts/Command";
import { LabelsField } from "../parts/Form";
import { counted } from "../text/format";
import { pairsOf } from "../text/pairs";
import { usePermissions } from "../users/permissions";
import { changeNode } from "./change";
import { DrainPreview } from "./NodeLoss";

const MAX_VOLUMES = 10;

const CHANGES = {
  Activate: { spec: { availability: "ACTIVE" }, effect: "It accepts new tasks again." },
  Pause: { spec: { availability: "PAUSE" }, effect: "Its tasks keep running, but it accepts no new ones." },
  Drain: {
    spec: { availability: "DRAIN" },
    effect:
      "Its tasks move to other nodes according to each service's update settings. Any that remain after 10 minutes are stopped. " +
      "Tasks that are pinned to a volume stop immediately, without a replacement.",
  },
  Promote: { spec: { desired_role: "MANAGER" }, effect: "It becomes a manager and receives the full cluster state, including secrets." },
  Demote: { spec: { desired_role: "WORKER" }, effect: "It becomes a worker and no longer counts toward the quorum." },
} as const;

export function NodeActions({ node }: { node: NodeRow }) {
  const permissions = usePermissions();
  const button = (verb: keyof typeof CHANGES) => (
    <button key={verb} onClick={() => confirm(node, verb)}>
      {verb}
    </button>
  );
  const others = (["Activate", "Pause", "Drain"] as const).filter(
    (verb) => CHANGES[verb].spec.availability !== (node.availability ?? "ACTIVE"),
  );
  return (
    <>
      {permissions.has("OPERATOR") && others.map(button)}
      {permissions.has("ADMINISTRATOR") && (
        <>
          <button onClick={() => editLabels(node)}>Edit labels</button>
          {button(node.role === "MANAGER" ? "Demote" : "Promote")}
          <button class="destructive" onClick={() => remove(node)}>
            Remove
          </button>
        </>
      )}
    </>
  );
}

const confirm = ({ id, name = "" }: NodeRow, verb: keyof typeof CHANGES) =>
  ask({
    title: `${verb} ${name}?`,
    body: (
      <>
        <p>{CHANGES[verb].effect}</p>
        {verb === "Drain" && <DrainPreview nodeId={id} />}
      </>
    ),
    command: swarmctl("node", verb.toLowerCase(), name),
    submit: verb,
    run: () => changeNode(id, () => CHANGES[verb].spec),
    done: `Updated ${name}.`,
  });

const editLabels = ({ id, name = "", labels }: NodeRow) =>
  ask({
    title: `Label ${name}`,
    body: <LabelsField initial={pairsOf(labels)} />,
    submit: "Save",
    run: (entries) => changeNode(id, (spec) => ({ annotations: { ...spec?.annotations, labels: entries.labels() } })),
    done: `Updated ${name}.`,
  });

function VolumesOfNode({ nodeId }: { nodeId?: string }) {
  const names = useWatch("Volumes/List", {})
    .response?.volumes?.filter(({ copies }) => copies?.some((copy) => copy.node_id === nodeId && !copy.released))
    .map(({ name }) => name);
  return names?.length ? (
    <span class="note warning">
      It has the only current copy of {counted(names.length, "volume")}: {names.slice(0, MAX_VOLUMES).join(", ")}. Their tasks wait until
      you restore or release them.
    </span>
  ) : null;
}

const remove = ({ id, name = "" }: NodeRow) =>
  askToRemove(
    "node",
    name,
    <>
      It must be a worker that is down. To return, it must join the cluster again.
      <VolumesOfNode nodeId={id} />
    </>,
    async () => {
      await call("Control/RemoveNode", { node_id: id });
      goTo("nodes");
    },
  );

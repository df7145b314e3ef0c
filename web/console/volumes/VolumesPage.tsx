import type { LocalVolumeCopy } from "@contracts";
import { call } from "../api/client";
import { fail } from "../api/errors";
import { useWatch } from "../api/watch";
import { ask } from "../frame/Dialog";
import { NodeLink } from "../frame/Links";
import { useQuery } from "../frame/query";
import { NodeField } from "../nodes/change";
import { Command, swarmctl } from "../parts/Command";
import { Field } from "../parts/Form";
import { Chips, Page } from "../parts/Layout";
import { TableCard } from "../parts/List";
import { State } from "../parts/State";
import { Detailed } from "../parts/Table";
import { Ago } from "../parts/Time";
import { words } from "../text/format";
import { useRights } from "../users/permissions";
import { Backups, Operations } from "./Operations";
import { Repositories } from "./Repositories";

export function VolumesPage() {
  const [after, setAfter] = useQuery("after");
  const volumes = useWatch("Volumes/List", { after });
  const { next } = volumes.response ?? {};
  const canChange = useRights().has("OPERATOR");
  return (
    <Page title="Volumes">
      <TableCard
        title="Local volumes"
        of={volumes}
        actions={
          <>
            {after && <button onClick={() => setAfter("")}>First page</button>}
            {next && <button onClick={() => setAfter(next)}>Next</button>}
          </>
        }
        rows={volumes.response?.volumes?.flatMap(({ name = "", operation, copies = [] }) =>
          copies.map((copy) => ({ name, operation, ...copy })),
        )}
        keyOf={(copy) => [copy.name, copy.node_id].join()}
        empty="There are no volumes. A task that mounts a named volume stays on the node that has its data."
        columns={[
          ["Name", (copy) => copy.name],
          [
            "Node",
            (copy) => (
              <Detailed detail={words(copy.node_state ?? "")}>
                <NodeLink id={copy.node_id} name={copy.node_name} />
              </Detailed>
            ),
          ],
          [
            "State",
            (copy) => (
              <Detailed detail={copy.operation}>
                <CopyState {...copy} />
                {needsRestore(copy) && <Command line={restoreCommand(copy)} />}
              </Detailed>
            ),
          ],
          ["Used by", (copy) => <Chips of={copy.services} />, "extra"],
          ["Since", (copy) => <Ago time={copy.since} />, "extra"],
          [
            "Actions",
            (copy) =>
              canChange && (
                <>
                  {!copy.released && !needsRestore(copy) && <button onClick={() => move(copy.name)}>Move</button>}
                  {!copy.services && (
                    <button class="destructive" onClick={() => remove(copy.name, copy)}>
                      Remove
                    </button>
                  )}
                </>
              ),
            "buttons",
          ],
        ]}
      />
      <Backups />
      <Repositories />
      <Operations canChange={canChange} />
      <Command line="swarmctl volume ls" />
    </Page>
  );
}

const isLost = (nodeState = "") => ["down", "disconnected", "removed"].includes(nodeState);

const needsRestore = ({ released, fault = "", node_state: node }: LocalVolumeCopy) =>
  !released && (isLost(node) || ["missing", "outdated", "replaced"].includes(fault));

const restoreCommand = ({ name, node_state: node }: LocalVolumeCopy & { name: string }) =>
  swarmctl("volume", "restore", name, "--replace", ...(isLost(node) ? ["--node", "NODE"] : []));

function CopyState({ incomplete, released, services, fault, node_state: node }: LocalVolumeCopy) {
  if (fault) return <State tone="bad">{fault}</State>;
  if (!released && isLost(node)) return <State tone={services ? "bad" : "warning"}>unavailable</State>;
  if (incomplete) return <State tone="warning">incomplete</State>;
  return services && !released ? <State tone="good">in use</State> : <State tone="idle">{released ? "released" : "unused"}</State>;
}

const move = (volume: string) =>
  ask({
    title: `Move the volume ${volume}`,
    body: (
      <>
        <p>Its data is copied while its tasks run. They stop for the last changes, and start on the new node.</p>
        <NodeField />
      </>
    ),
    submit: "Move",
    run: (entries) => call("VolumeOperations/Move", { volume, node_id: entries.text("node") }),
    done: "Move started.",
  });

function remove(name: string, { node_id: node, node_name: nodeName }: LocalVolumeCopy) {
  let warnings: string[] | undefined;
  ask({
    title: `Remove the volume ${name}?`,
    body: (
      <>
        <p>Its data on {nodeName ?? node} is deleted permanently.</p>
        <Field label="Type its name to confirm" name="name" />
      </>
    ),
    submit: "Remove",
    isDangerous: true,
    run: async (entries) => {
      if (entries.text("name") !== name) fail(`Expected ${name}.`);
      ({ warnings } = await call("Volumes/Remove", { name, node }));
    },
    done: () => warnings?.join(" ") ?? `Removed ${name}.`,
  });
}

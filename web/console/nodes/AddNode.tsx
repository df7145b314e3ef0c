import type { Cluster } from "@contracts";
import { Fragment } from "preact";
import { useState } from "preact/hooks";
import { call } from "../api/client";
import { useWatch } from "../api/watch";
import { ask } from "../frame/Dialog";
import { Command } from "../parts/Command";
import { Card } from "../parts/Layout";
import { ErrorNote } from "../parts/State";
import { joinWords } from "../text/shell";

/** How machines join. The tokens are secret, so they are fetched only on request. */
export function AddNode() {
  const [isShown, setShown] = useState(false);
  const { response, error } = useWatch("Control/ListClusters", isShown && {});
  const address = useWatch("Managers/Status", isShown && {}).response?.members?.find((member) => member.reachable)?.address;
  const cluster = isShown ? response?.clusters?.[0] : undefined;
  const actions = (
    <>
      {cluster && (
        <button class="destructive" onClick={() => rotate(cluster)}>
          Rotate
        </button>
      )}
      <button onClick={() => setShown(!isShown)}>{isShown ? "Hide" : "Show"} join tokens</button>
    </>
  );
  return (
    <Card title="Add a node" actions={actions}>
      <p>This command installs Skep on a machine and joins it to the cluster.</p>
      <Command line="swarmctl node add ssh://USER@HOST" />
      <ErrorNote error={error} />
      {cluster &&
        (["worker", "manager"] as const).map((role) => (
          <Fragment key={role}>
            <p>On a machine that has Skep, this joins as a {role}.</p>
            <Command
              line={joinWords([
                "sudo",
                "swarmd",
                "install",
                "--join-addr",
                address ?? "MANAGER",
                "--join-token",
                cluster.root_ca?.join_tokens?.[role] ?? "",
              ])}
            />
          </Fragment>
        ))}
    </Card>
  );
}

const rotate = ({ id, meta, spec }: Cluster) =>
  ask({
    title: "Rotate both join tokens?",
    body: <p>The present tokens stop working. Nodes that have joined stay in the cluster.</p>,
    submit: "Rotate",
    isDangerous: true,
    run: () =>
      call("Control/UpdateCluster", {
        cluster_id: id,
        cluster_version: meta?.version,
        spec,
        rotation: { worker_join_token: true, manager_join_token: true },
      }),
    done: "Rotated the join tokens.",
  });

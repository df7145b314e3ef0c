import type { LocalVolume, LocalVolumeCopy } from "@contracts";
import { NodeLink } from "../frame/Links";
import { Chips } from "../parts/Layout";
import { State } from "../parts/State";
import { type Column, Detailed } from "../parts/Table";
import { bytes, NOTHING, words } from "../text/format";

export interface Copy extends LocalVolumeCopy {
  name: string;
  operation?: string;
}

export const copiesOf = (volumes: LocalVolume[] = []): Copy[] =>
  volumes.flatMap(({ name = "", operation, copies = [] }) => copies.map((copy) => ({ name, operation, ...copy })));

export const isLost = (nodeState = ""): boolean => ["down", "disconnected", "removed"].includes(nodeState);

export const needsRestore = ({ released, fault = "", node_state: node }: LocalVolumeCopy): boolean =>
  !released && (isLost(node) || ["missing", "outdated", "replaced"].includes(fault));

export const COPY_COLUMNS: Column<Copy>[] = [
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
      </Detailed>
    ),
  ],
  ["Used by", (copy) => <Chips of={copy.services} />, "extra"],
  ["Size", (copy) => (copy.size_bytes ? bytes(copy.size_bytes) : NOTHING), "number"],
];

function CopyState({ incomplete, released, services, fault, node_state: node }: LocalVolumeCopy) {
  if (fault) return <State tone="bad">{fault}</State>;
  if (!released && isLost(node)) return <State tone={services ? "bad" : "warning"}>unavailable</State>;
  if (incomplete) return <State tone="warning">incomplete</State>;
  return services && !released ? <State tone="good">in use</State> : <State tone="idle">{released ? "released" : "unused"}</State>;
}

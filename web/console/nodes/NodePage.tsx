import { useWatch } from "../api/watch";
import { Card, Chips, Facts, Page } from "../parts/Layout";
import { Pending } from "../parts/State";
import { TaskList } from "../tasks/TaskList";
import { bytes, words } from "../text/format";
import { pairsOf } from "../text/pairs";
import { ChangesAndUse } from "../usage/ChangesAndUse";
import { Meter } from "../usage/Meter";
import { NodeActions } from "./NodeActions";
import { NodeState, NodeTrouble } from "./NodeState";

export function NodePage({ id }: { id: string }) {
  const { response, error } = useWatch("Lists/Nodes", { node_id: id });
  const { used, disk_space: disk } = useWatch("Usage/Top", { by: "NODE", ids: [id] }).response?.rows?.[0] ?? {};
  const node = response?.rows?.[0];
  if (!node)
    return (
      <Page title="Node">
        <Pending error={response ? `The cluster has no node ${id}.` : error} />
      </Page>
    );
  return (
    <Page title={node.name ?? id} state={<NodeState node={node} />} actions={<NodeActions node={node} />}>
      {(node.state !== "READY" || node.findings) && (
        <Card title="Needs attention">
          <NodeTrouble node={node} />
        </Card>
      )}
      <Facts
        of={{
          Role: words(node.role ?? "WORKER"),
          Address: node.address,
          Platform: node.platform,
          Labels: <Chips of={pairsOf(node.labels)} />,
          "Free disk": disk && `${bytes(disk.available_bytes)} of ${bytes(disk.total_bytes)}`,
          "CPU in use": <Meter of="cpu" used={used} {...node} />,
          "Memory in use": <Meter of="memory" used={used} {...node} />,
        }}
      />
      <TaskList nodeId={id} />
      <ChangesAndUse nodeId={id} />
    </Page>
  );
}

import type { NodeLoss, NodeLossResponse } from "@contracts";
import { useEffect, useState } from "preact/hooks";
import { call } from "../api/client";
import { useWatch } from "../api/watch";
import { NodeLink } from "../frame/Links";
import { useAction } from "../parts/action";
import { TableCard } from "../parts/List";
import { Pending, State } from "../parts/State";
import { count, counted, outOf } from "../text/format";

const MAX_SHOWN = 8;

/** Says which tasks a drain would leave without a node. */
export function DrainPreview({ nodeId }: { nodeId?: string }) {
  const { response, error } = useWatch("Why/NodeLoss", { node_id: nodeId });
  const loss = response?.nodes?.[0];
  if (!loss) return <Pending error={error} />;
  return (
    <div class={`note stack ${loss.stranded_tasks || loss.warnings ? "warning" : "good"}`}>
      <b>
        {counted(loss.moved_tasks, "task")} would move, and {loss.stranded_tasks ?? "none"} would be left without a node.
      </b>
      <Stranded loss={loss} />
      {loss.warnings?.map((warning) => (
        <p key={warning}>
          <State tone="warning">{warning}</State>
        </p>
      ))}
    </div>
  );
}

/** Whether all tasks still fit if any one node is lost. It is asked once, because it tries every node. */
export function SpareCapacity() {
  const [result, setResult] = useState<NodeLossResponse>();
  const action = useAction();
  const check = () => action.run(async () => setResult(await call("Why/NodeLoss", {})));
  useEffect(check, []);
  return (
    <TableCard
      title="If one node is lost"
      of={{ response: result, error: action.error }}
      actions={
        <>
          <small>{outOf(result?.checked_nodes, result?.total_nodes)} nodes with tasks checked</small>
          <button onClick={check}>Check again</button>
        </>
      }
      rows={result && rowsOf(result)}
      keyOf={(loss) => loss.node_id}
      empty="The running tasks still fit without any one of these nodes."
      columns={[
        ["Node", (loss) => <NodeLink id={loss.node_id} name={loss.node_name} />],
        ["Also lost", (loss) => <SoleRoles loss={loss} of={result} />],
        ["Tasks left without a node", (loss) => <Stranded loss={loss} />, "wide"],
      ]}
    />
  );
}

/** The nodes whose tasks would not fit, and those that are the only one of their kind. */
function rowsOf({ nodes = [], sole_roles: roles = [] }: NodeLossResponse): NodeLoss[] {
  const all = [...nodes, ...roles.map(({ node_id, node_name }) => ({ node_id, node_name }))];
  return all.filter((loss, index) => all.findIndex((other) => other.node_id === loss.node_id) === index);
}

function SoleRoles({ loss, of }: { loss: NodeLoss; of?: NodeLossResponse }) {
  const roles = of?.sole_roles?.filter((sole) => sole.node_id === loss.node_id).map((sole) => sole.role) ?? [];
  return roles.length > 0 ? <State tone="warning">the only {roles.join(", ")}</State> : null;
}

function Stranded({ loss: { tasks = [], stranded_tasks: stranded = 0 } }: { loss: NodeLoss }) {
  const shown = tasks.slice(0, Math.min(stranded, MAX_SHOWN));
  return (
    <div>
      {shown.map(({ name, detail }) => (
        <p key={name}>
          <State tone="warning">
            {name}: {detail}
          </State>
        </p>
      ))}
      {stranded > shown.length && <small>and {count(stranded - shown.length)} more</small>}
    </div>
  );
}

import type { NodeRow, TaskMark } from "@contracts";
import { useWatch } from "../api/watch";
import { NodeLink } from "../frame/Links";
import { pathTo } from "../frame/route";
import { NodeState } from "../nodes/NodeState";
import { Card } from "../parts/Layout";
import { Pending, type Tone } from "../parts/State";
import { count, counted, numberOf, words } from "../text/format";

const MAX_NODES = 24;

/** Each node with a tile for each of its tasks. Its color is that of its state. */
export function ClusterMap() {
  const { response, error } = useWatch("Lists/Nodes", { with_tasks: true, limit: MAX_NODES });
  const more = numberOf(response?.total) - MAX_NODES;
  return (
    <Card title="Nodes and tasks" actions={more > 0 && <a href={pathTo("nodes")}>{counted(more, "more node")}</a>}>
      {response ? (
        <div class="map">
          {response.rows?.map((node) => (
            <NodeTile key={node.id} node={node} />
          ))}
        </div>
      ) : (
        <Pending error={error} />
      )}
    </Card>
  );
}

function stateOf({ running, is_failing: isFailing }: TaskMark, node: NodeRow): [Tone, string] {
  if (node.state === "DOWN") return ["bad", "lost"];
  if (isFailing) return ["bad", "failing"];
  return running ? ["good", "running"] : ["busy", "starting"];
}

function NodeTile({ node }: { node: NodeRow }) {
  const { task_marks: marks = [], tasks = 0 } = node;
  return (
    <div>
      <div class="heading">
        <b>
          <NodeLink {...node} />
        </b>
        <small>{words(node.role ?? "WORKER")}</small>
        <div class="actions">
          <NodeState node={node} />
        </div>
      </div>
      <div class="marks">
        {marks.map((mark, index) => {
          const { name = "", service_id: id } = mark;
          const [tone, state] = stateOf(mark, node);
          const service = name.replace(/\.[^.]*$/, "");
          return (
            <a
              key={index}
              class={tone}
              title={`${name}, ${state}`}
              aria-label={`${name}, ${state}`}
              href={id ? pathTo("services", id) : pathTo("frameworks")}
            >
              {tasks <= 12 && service}
            </a>
          );
        })}
        {tasks > marks.length && <small>+{count(tasks - marks.length)}</small>}
        {tasks === 0 && <small>No tasks</small>}
      </div>
    </div>
  );
}

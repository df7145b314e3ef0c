import { NodeLink } from "../frame/Links";
import { Chips, Page } from "../parts/Layout";
import { List, useList } from "../parts/List";
import { Detailed } from "../parts/Table";
import { count, words } from "../text/format";
import { pairsOf } from "../text/pairs";
import { useUsage } from "../usage/current";
import { Meter } from "../usage/Meter";
import { usePermissions } from "../users/permissions";
import { AddNode } from "./AddNode";
import { SpareCapacity } from "./NodeLoss";
import { NodeState } from "./NodeState";

export function NodesPage() {
  const list = useList("Lists/Nodes", {});
  const usageOf = useUsage("NODE", list.response?.rows);
  return (
    <Page title="Nodes">
      <List
        title="All nodes"
        list={list}
        rows={list.response?.rows}
        keyOf={(node) => node.id}
        empty="There are no nodes."
        columns={[
          [
            "Name",
            (node) => (
              <Detailed detail={node.address}>
                <NodeLink {...node} />
              </Detailed>
            ),
            undefined,
            "name",
          ],
          [
            "State",
            (node) => (
              <Detailed
                detail={
                  node.findings ? `Warnings about its ${[...new Set(node.findings.map(({ name }) => name))].join(" and ")}` : node.message
                }
              >
                <NodeState node={node} />
              </Detailed>
            ),
            undefined,
            "state",
          ],
          ["Role", (node) => words(node.role ?? "WORKER"), undefined, "role"],
          ["Tasks", (node) => count(node.tasks), "number", "tasks"],
          ["CPU in use", (node) => <Meter of="cpu" used={usageOf(node)} {...node} />, "extra"],
          ["Memory in use", (node) => <Meter of="memory" used={usageOf(node)} {...node} />, "extra"],
          ["Labels", (node) => <Chips of={pairsOf(node.labels)} />, "extra"],
        ]}
      />
      <SpareCapacity />
      {usePermissions().has("ADMINISTRATOR") && <AddNode />}
    </Page>
  );
}

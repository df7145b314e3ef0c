import type { NodeSpec } from "@contracts";
import { useState } from "preact/hooks";
import { call } from "../api/client";
import { useSettled, useWatch } from "../api/watch";
import { ask } from "../frame/Dialog";
import { Search } from "../parts/Form";
import { ErrorNote } from "../parts/State";
import { numberOf } from "../text/format";
import { labelsOf } from "../text/pairs";

export async function changeNode(id: string | undefined, changes: (spec?: NodeSpec) => NodeSpec): Promise<void> {
  const { node } = await call("Control/GetNode", { node_id: id });
  await call("Control/UpdateNode", { node_id: id, node_version: node?.meta?.version, spec: { ...node?.spec, ...changes(node?.spec) } });
}

/** Lets the user choose the node that gets a label. */
export const askToLabel = (label: string): void =>
  ask({
    title: `Label a node ${label}`,
    body: <NodeField />,
    submit: "Add the label",
    run: (entries) =>
      changeNode(entries.text("node"), (spec) => ({
        annotations: { ...spec?.annotations, labels: { ...spec?.annotations?.labels, ...labelsOf([label]) } },
      })),
    done: "Added the label.",
  });

const MAX_CHOICES = 100;

/** The form field `node`, with the ID of a ready node. */
export function NodeField() {
  const [search, setSearch] = useState("");
  const { response, error } = useWatch("Lists/Nodes", { search: `ready ${useSettled(search)}`, limit: MAX_CHOICES });
  return (
    <>
      <ErrorNote error={error} />
      {(search || numberOf(response?.total) > MAX_CHOICES) && <Search label="Search nodes" value={search} onChange={setSearch} />}
      <label class="field">
        Node
        <select name="node" required>
          <option value="">Choose…</option>
          {response?.rows?.map(({ id, name }) => (
            <option key={id} value={id}>
              {name}
            </option>
          ))}
        </select>
      </label>
    </>
  );
}

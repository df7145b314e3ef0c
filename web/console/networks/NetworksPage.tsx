import type { NetworkRow, NetworkSpec } from "@contracts";
import { call } from "../api/client";
import { ask, askToRemove } from "../frame/Dialog";
import { pathTo } from "../frame/route";
import { Command } from "../parts/Command";
import { Check, type Entries, Field, LabelsField } from "../parts/Form";
import { Chips, Page } from "../parts/Layout";
import { List, useList } from "../parts/List";
import { Detailed } from "../parts/Table";
import { UsedByList } from "../services/UsedByList";
import { pairsOf } from "../text/pairs";
import { usePermissions } from "../users/permissions";

const TRAITS = ["ingress", "internal", "attachable"] as const;

export const traitsOf = (network: NetworkRow) => TRAITS.filter((trait) => network[trait]).join(", ");

export function NetworksPage() {
  const permissions = usePermissions();
  const list = useList("Lists/Networks", {});
  return (
    <Page
      title="Networks"
      actions={
        permissions.hasAnywhere("OPERATOR") && (
          <button class="primary" onClick={() => create(permissions.neededLabels("OPERATOR"))}>
            New network
          </button>
        )
      }
    >
      <List
        title="All networks"
        list={list}
        rows={list.response?.rows}
        keyOf={(network) => network.id}
        guide="concepts/networks"
        empty="There are no networks yet."
        columns={[
          [
            "Name",
            (network) => (
              <Detailed detail={traitsOf(network)}>
                <a href={pathTo("networks", network.id)}>{network.name}</a>
              </Detailed>
            ),
          ],
          ["Driver", (network) => network.driver, "extra"],
          ["Subnets", (network) => <Chips of={network.subnets} />],
          ["Used by", (network) => <UsedByList usedBy={network.used_by} />, "extra"],
          ["Labels", (network) => <Chips of={pairsOf(network.labels)} />, "extra"],
          [
            "Actions",
            (network) =>
              permissions.has("OPERATOR", network.labels) &&
              !network.labels?.["com.docker.swarm.predefined"] && (
                <button class="destructive" onClick={() => remove(network)}>
                  Remove
                </button>
              ),
            "buttons",
          ],
        ]}
      />
      <Command line="swarmctl network ls" />
    </Page>
  );
}

const create = (labels: string[]) =>
  ask({
    title: "New network",
    body: (
      <>
        <Field label="Name" name="name" />
        <Field label="Subnet" name="subnet" hint="For example 10.20.0.0/24. If empty, a subnet is allocated automatically." isOptional />
        <LabelsField initial={labels} />
        <Check label="Internal: no external access through this network" name="internal" />
        <Check label="Attachable: standalone containers can attach" name="attachable" />
      </>
    ),
    submit: "Create",
    run: (entries) => call("Control/CreateNetwork", { spec: specOf(entries) }),
    done: "Created the network.",
  });

function specOf(entries: Entries): NetworkSpec {
  const subnet = entries.text("subnet").trim();
  return {
    annotations: { name: entries.text("name").trim(), labels: entries.labels() },
    internal: entries.has("internal"),
    attachable: entries.has("attachable"),
    ipam: subnet ? { configs: [{ subnet }] } : undefined,
  };
}

const remove = ({ id, name = "", ingress }: NetworkRow) =>
  askToRemove("network", name, ingress ? "Without it, services cannot publish ports on all nodes." : "Its addresses are released.", () =>
    call("Control/RemoveNetwork", { network_id: id }),
  );

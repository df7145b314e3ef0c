import { useState } from "preact/hooks";
import { Chips, Facts, Page } from "../parts/Layout";
import { List, useList } from "../parts/List";
import { Detailed } from "../parts/Table";
import { bytes, count, measured, NOTHING, rounded } from "../text/format";
import { pairsOf } from "../text/pairs";
import { usePermissions } from "../users/permissions";
import { Health } from "./Health";
import { Records } from "./Records";

export function TopicPage({ name }: { name: string }) {
  const list = useList("StreamsOverview/Partitions", { topic: name });
  const brokers = (ids?: number[]) => ids?.map((id) => list.response?.broker_names?.[id] ?? id).join(", ") ?? NOTHING;
  const canRead = usePermissions().has("ADMINISTRATOR");
  const [read, setRead] = useState<number>();
  const topic = list.response?.topic;
  return (
    <Page title={name} state={topic && <Health of={topic.health} />}>
      {topic && (
        <Facts
          of={{
            Partitions: count(topic.partitions),
            "Replication factor": count(topic.replication_factor),
            "Records per second": measured(topic.records_per_second, rounded),
            Size: bytes(topic.size_bytes),
            Settings: <Chips of={pairsOf(topic.settings)} />,
          }}
        />
      )}
      {read !== undefined && <Records key={read} topic={name} partition={read} />}
      <List
        title="Partitions"
        list={list}
        rows={list.response?.rows}
        keyOf={(partition) => partition.index ?? 0}
        empty="There are no partitions."
        columns={[
          ["Partition", (partition) => partition.index ?? 0],
          ["Health", (partition) => <Health of={partition.health} />],
          ["Leader", ({ leader = 0 }) => (leader < 0 ? "none" : <span class="whole">{brokers([leader])}</span>)],
          ["Replicas", (partition) => brokers(partition.replicas), "extra"],
          ["In sync", (partition) => brokers(partition.in_sync), "extra"],
          ["Moving to", (partition) => <Detailed detail={partition.move_reason}>{brokers(partition.moving_to)}</Detailed>, "extra"],
          ["End offset", ({ end_offset: end }) => (end ? count(end) : NOTHING), "extra number"],
          ["Records/s", (partition) => measured(partition.records_per_second, rounded), "extra number"],
          ["Size", (partition) => bytes(partition.size_bytes), "extra number"],
          ["Actions", ({ index = 0 }) => canRead && <button onClick={() => setRead(index)}>Records</button>, "buttons"],
        ]}
      />
    </Page>
  );
}

import { Chips, Facts, Page } from "../parts/Layout";
import { List, useList } from "../parts/List";
import { Detailed } from "../parts/Table";
import { bytes, count, NOTHING } from "../text/format";
import { pairsOf } from "../text/pairs";
import { Health } from "./Health";

const brokers = (ids?: number[]) => ids?.join(", ") ?? NOTHING;

export function TopicPage({ name }: { name: string }) {
  const list = useList("StreamsOverview/Partitions", { topic: name });
  const topic = list.response?.topic;
  return (
    <Page title={name} state={topic && <Health of={topic.health} />}>
      {topic && (
        <Facts
          of={{
            Partitions: count(topic.partitions),
            "Replication factor": count(topic.replication_factor),
            Size: bytes(topic.size_bytes),
            Settings: <Chips of={pairsOf(topic.settings)} />,
          }}
        />
      )}
      <List
        title="Partitions"
        list={list}
        rows={list.response?.rows}
        keyOf={(partition) => partition.index ?? 0}
        empty="There are no partitions."
        columns={[
          ["Partition", (partition) => partition.index ?? 0],
          ["Health", (partition) => <Health of={partition.health} />],
          ["Leader", ({ leader = 0 }) => (leader < 0 ? "none" : leader)],
          ["Replicas", (partition) => brokers(partition.replicas), "extra"],
          ["In sync", (partition) => brokers(partition.in_sync), "extra"],
          ["Moving to", (partition) => <Detailed detail={partition.move_reason}>{brokers(partition.moving_to)}</Detailed>, "extra"],
          ["Size", (partition) => bytes(partition.size_bytes), "number"],
        ]}
      />
    </Page>
  );
}

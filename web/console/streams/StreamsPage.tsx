import { useWatch } from "../api/watch";
import { NodeLink } from "../frame/Links";
import { pathTo } from "../frame/route";
import { Chips, Page } from "../parts/Layout";
import { List, useList } from "../parts/List";
import { State } from "../parts/State";
import { Detailed } from "../parts/Table";
import { Ago } from "../parts/Time";
import { bytes, count, counted, measured, NOTHING, rounded, words } from "../text/format";
import { usePermissions } from "../users/permissions";
import { Acls } from "./Acls";
import { createTopic } from "./createTopic";
import { Health } from "./Health";

const ROWS = 15;

export function StreamsPage() {
  const findings = useWatch("StreamsOverview/Status", {}).response?.findings?.filter((finding) => !finding.is_resolved);
  return (
    <Page title="Streams">
      {findings?.map(({ text }) => (
        <p key={text} class="note warning">
          <State tone="warning">{text}</State>
        </p>
      ))}
      <Groups />
      <Topics />
      <Brokers />
      <Acls />
    </Page>
  );
}

function Brokers() {
  const list = useList("StreamsOverview/Brokers", {}, ROWS);
  return (
    <List
      title="Brokers"
      list={list}
      rows={list.response?.rows}
      keyOf={(broker) => broker.id}
      guide="operating/streams"
      empty="No node is a broker. Start swarmd with --streams 9092 to serve Kafka clients."
      columns={[
        ["Broker", (broker) => broker.id ?? 0],
        [
          "Node",
          (broker) => (
            <Detailed detail={broker.rack}>
              <NodeLink id={broker.node_id} name={broker.node_name} />
            </Detailed>
          ),
        ],
        [
          "State",
          ({ alive, standing, disk_fault: fault }) => (
            <Detailed detail={standing && words(standing)}>
              <State tone={alive && !fault ? "good" : "bad"}>{fault ? words(fault) : alive ? "alive" : "down"}</State>
            </Detailed>
          ),
        ],
        ["Address", (broker) => broker.address, "extra"],
        ["Replicas", (broker) => count(broker.replicas), "extra number"],
        ["Leaders", (broker) => count(broker.leaders), "extra number"],
        ["Free disk", (broker) => (broker.disk_total_bytes ? bytes(broker.disk_free_bytes) : NOTHING), "number"],
      ]}
    />
  );
}

function Topics() {
  const list = useList("StreamsOverview/Topics", {}, ROWS);
  return (
    <List
      title="Topics"
      list={list}
      actions={usePermissions().has("ADMINISTRATOR") && <button onClick={createTopic}>New topic</button>}
      rows={list.response?.rows}
      keyOf={(topic) => topic.name}
      guide="concepts/streams"
      empty="There are no topics. Any Kafka client can create one."
      columns={[
        ["Name", (topic) => <a href={pathTo("streams", topic.name)}>{topic.name}</a>],
        [
          "Health",
          ({ health, troubled_partitions: troubled }) => (
            <Detailed detail={troubled && counted(troubled, "partition")}>
              <Health of={health} />
            </Detailed>
          ),
        ],
        ["Partitions", (topic) => count(topic.partitions), "extra number"],
        ["Moving", (topic) => count(topic.moving_partitions), "extra number"],
        ["Replication factor", (topic) => count(topic.replication_factor), "extra number"],
        ["Records/s", (topic) => measured(topic.records_per_second, rounded), "number"],
        ["Size", (topic) => bytes(topic.size_bytes), "number"],
      ]}
    />
  );
}

function Groups() {
  const list = useList("StreamsOverview/Groups", {}, ROWS);
  return (
    <List
      title="Consumer groups"
      list={list}
      rows={list.response?.rows}
      keyOf={(group) => group.id}
      empty="There are no consumer groups."
      columns={[
        ["Group", (group) => group.id],
        ["State", ({ state }) => <State tone={state === "Stable" ? "good" : state === "Empty" ? "idle" : "busy"}>{state}</State>],
        ["Lag", ({ lag }) => (lag ? <b>{count(lag)}</b> : NOTHING), "number"],
        ["Members", (group) => count(group.members), "extra number"],
        ["Topics", (group) => <Chips of={group.topics} />, "extra"],
        ["Last commit", (group) => <Ago time={group.last_commit_at} />, "extra"],
      ]}
    />
  );
}

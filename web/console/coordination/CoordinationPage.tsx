import type { CoordinationStatus } from "@contracts";
import { useWatch } from "../api/watch";
import { Chips, Facts, Page } from "../parts/Layout";
import { List, useList } from "../parts/List";
import { Pending, State } from "../parts/State";
import { bytes, count } from "../text/format";
import { Znode } from "./Znode";

const SESSIONS_ON_A_PAGE = 15;

export function CoordinationPage({ path }: { path: string }) {
  const { response, error } = useWatch("CoordinationOverview/Status", {});
  return <Page title="Coordination">{response ? <Coordination status={response} path={path} /> : <Pending error={error} />}</Page>;
}

function Coordination({ status, path }: { status: CoordinationStatus; path: string }) {
  if (!status.addresses) return <p class="card empty">No manager serves ZooKeeper clients. Start swarmd with --coordination 2181.</p>;
  return (
    <>
      <Facts
        of={{
          State: status.has_leader ? <State tone="good">serving</State> : <State tone="bad">no leader</State>,
          Addresses: <Chips of={status.addresses} />,
          Znodes: `${count(status.znodes)} (${count(status.ephemerals)} ephemeral)`,
          Data: bytes(status.data_bytes),
          Sessions: count(status.sessions),
          Zxid: `0x${BigInt(status.zxid ?? 0).toString(16)}`,
        }}
      />
      <Znode path={path} />
      <Sessions />
    </>
  );
}

function Sessions() {
  const list = useList("CoordinationOverview/Sessions", {}, SESSIONS_ON_A_PAGE);
  return (
    <List
      title="Sessions"
      list={list}
      rows={list.response?.rows}
      keyOf={(session) => session.id}
      guide="concepts/coordination"
      empty="There are no sessions."
      columns={[
        ["Session", (session) => <code>{session.id}</code>],
        ["Identities", (session) => <Chips of={session.identities} />],
        ["Timeout", (session) => `${count(session.timeout_ms)} ms`, "extra number"],
        ["Ephemeral znodes", (session) => count(session.ephemerals), "extra number"],
      ]}
    />
  );
}

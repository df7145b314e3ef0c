import type { ManagersStatus } from "@contracts";
import { useWatch } from "../api/watch";
import { NodeLink } from "../frame/Links";
import { Card, Facts, Page } from "../parts/Layout";
import { Pending, State } from "../parts/State";
import { Detailed, Table } from "../parts/Table";
import { Ago } from "../parts/Time";
import { count, NOTHING, words } from "../text/format";
import { hasTrouble, ManagersTrouble } from "./ManagersTrouble";

export function ManagersPage() {
  const { response, error } = useWatch("Managers/Status", {});
  return <Page title="Managers">{response ? <Managers status={response} /> : <Pending error={error} />}</Page>;
}

function Managers({ status }: { status: ManagersStatus }) {
  return (
    <>
      {hasTrouble(status) && (
        <Card title="Needs attention">
          <ManagersTrouble status={status} />
        </Card>
      )}
      <Facts
        of={{
          Quorum: status.has_quorum ? <State tone="good">healthy</State> : <State tone="bad">lost</State>,
          "Failure tolerance": count(status.failures_survived),
          Term: count(status.term),
          "Commit index": count(status.commit_index),
        }}
      />
      <Card title="Members">
        <Table
          rows={status.members}
          keyOf={(member) => member.raft_id}
          empty="There are no known managers."
          columns={[
            ["Name", (member) => <NodeLink id={member.node_id} name={member.hostname} />],
            [
              "State",
              ({ reachable, unreachable_since: since }) => (
                <Detailed detail={since && <Ago time={since} />}>
                  <State tone={reachable ? "good" : "bad"}>{reachable ? "reachable" : "unreachable"}</State>
                </Detailed>
              ),
            ],
            ["Role", (member) => (member.leader ? <b>leader</b> : words(member.kind ?? "VOTER"))],
            ["Address", (member) => member.address, "extra"],
            ["Entries behind", (member) => (member.lag_entries ? count(member.lag_entries) : NOTHING), "extra number"],
          ]}
        />
      </Card>
    </>
  );
}

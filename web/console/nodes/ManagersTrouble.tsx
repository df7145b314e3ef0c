import type { ManagersStatus } from "@contracts";
import { State } from "../parts/State";

export const hasTrouble = (status?: ManagersStatus): boolean =>
  Boolean(status && (!status.has_quorum || !status.leader || status.missing || status.awaited));

export function ManagersTrouble({ status }: { status: ManagersStatus }) {
  if (!status.has_quorum) {
    return (
      <div class="reason">
        <State tone="bad">No quorum: {status.why}</State>
        <small>What to do: {status.mend}</small>
      </div>
    );
  }
  if (!status.leader) return <State tone="bad">There is no leader. The cluster accepts no changes until one is elected.</State>;
  const missing = status.missing?.map((id) => status.members?.find((member) => member.node_id === id)?.hostname ?? id);
  return (
    <div class="reason">
      {missing && (
        <>
          <State tone="warning">
            The leader cannot reach {missing.join(", ")}.{" "}
            {!status.failures_survived && "If one more manager fails, the cluster loses quorum."}
          </State>
          <small>What to do: restart swarmd there. If the machine is permanently lost, demote its node and promote another.</small>
        </>
      )}
      {status.awaited?.map(({ node_id, hostname, why }) => (
        <State key={node_id} tone="warning">
          {hostname} is not a manager yet: {why}
        </State>
      ))}
    </div>
  );
}

import { useWatch } from "../api/watch";
import { Diff } from "../parts/Diff";
import { TableCard } from "../parts/List";
import { Detailed } from "../parts/Table";
import { Ago } from "../parts/Time";
import { words } from "../text/format";
import { DeploymentState } from "./DeploymentState";
import { RollbackButton } from "./RollbackButton";

const FIELDS_SHOWN = 5;

export function Deployments({ name, canChange }: { name: string; canChange: boolean }) {
  const history = useWatch("Stacks/History", { name });
  const latest = history.response?.deployments?.[0]?.number;
  return (
    <TableCard
      title="History"
      of={history.code === "NotFound" ? { response: {} } : history}
      rows={history.response?.deployments}
      keyOf={(deployment) => deployment.number}
      empty="No deployment has been recorded."
      columns={[
        [
          "Deployment",
          ({ number, rollback_of: earlier }) => (
            <Detailed detail={earlier && `rollback to ${earlier}`}>
              <b>{number}</b>
            </Detailed>
          ),
        ],
        [
          "Started",
          (deployment) => (
            <Detailed detail={deployment.author}>
              <Ago time={deployment.started_at} />
            </Detailed>
          ),
        ],
        ["State", (deployment) => <DeploymentState deployment={deployment} />],
        [
          "Changes",
          ({ changes, more_changes: more }) => (
            <Detailed detail={more && `and ${more} more`}>
              {changes?.map(({ action = "NONE", kind, plan }, index) => (
                <div key={index}>
                  {words(action)} {kind} {plan?.name}
                  <Diff changes={plan?.changes} max={FIELDS_SHOWN} />
                </div>
              )) ?? "none"}
            </Detailed>
          ),
          "wide",
        ],
        [
          "Actions",
          ({ number = "", is_kept: isKept }) =>
            canChange && isKept && number !== latest && <RollbackButton name={name} to={number} label={`Roll back to ${number}`} />,
          "buttons",
        ],
      ]}
    />
  );
}

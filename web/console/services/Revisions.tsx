import type { Revision, Revision_State, ServiceRow } from "@contracts";
import { call } from "../api/client";
import { useWatch } from "../api/watch";
import { useAction } from "../parts/action";
import { Command, swarmctl } from "../parts/Command";
import { Diff } from "../parts/Diff";
import { TableCard } from "../parts/List";
import { ErrorNote, State, type Tone } from "../parts/State";
import { Detailed } from "../parts/Table";
import { Ago } from "../parts/Time";
import { words } from "../text/format";
import { usePermissions } from "../users/permissions";
import { previewFix } from "./Fixes";

const TONES: Record<Revision_State, Tone> = { UNVERIFIED: "idle", HEALTHY: "good", FAILED: "bad" };

export function Revisions({ service }: { service: ServiceRow }) {
  const canChange = usePermissions().has("OPERATOR", service.labels);
  const watched = useWatch("Rollouts/ListRevisions", { service_id: service.id, with_values: canChange });
  const revisions = watched.response?.revisions ?? [];
  const action = useAction();
  const restore = ({ number }: Revision) =>
    action.run(async () => previewFix(await call("Rollouts/PlanRollback", { service_id: service.id, revision: number })));
  const canRestore = (revision: Revision) => canChange && revision !== revisions[0] && !revision.why_not_restorable;
  return (
    <>
      <ErrorNote error={action.error} />
      <TableCard
        title="Revisions"
        of={watched}
        rows={revisions}
        keyOf={(revision) => revision.number}
        empty="No revision has been recorded yet."
        columns={[
          [
            "Revision",
            (revision) => (
              <Detailed detail={revision === revisions[0] && "current"}>
                <b>{revision.number}</b>
              </Detailed>
            ),
          ],
          [
            "Deployed",
            (revision) => (
              <Detailed detail={revision.author}>
                <Ago time={revision.created_at} />
              </Detailed>
            ),
          ],
          [
            "State",
            ({ state = "UNVERIFIED", message }) => (
              <Detailed detail={message}>
                <State tone={TONES[state]}>{words(state)}</State>
              </Detailed>
            ),
          ],
          [
            "Changes",
            ({ changes, restores, why_not_restorable: why }) => (
              <Detailed detail={why ? `It cannot be restored: ${why}.` : restores && `Restores revision ${restores}.`}>
                <Diff changes={changes} />
              </Detailed>
            ),
            "wide",
          ],
          ["Actions", (revision) => canRestore(revision) && <button onClick={() => restore(revision)}>Restore</button>, "buttons"],
        ]}
      />
      <Command line={swarmctl("service", "revisions", service.name ?? "")} />
    </>
  );
}

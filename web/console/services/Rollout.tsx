import type { Service, ServiceRow } from "@contracts";
import { call } from "../api/client";
import { useWatch } from "../api/watch";
import { ask } from "../frame/Dialog";
import { pathTo } from "../frame/route";
import { swarmctl } from "../parts/Command";
import { Card } from "../parts/Layout";
import { State } from "../parts/State";
import { stateOfTask, toneOfTask } from "../tasks/TaskList";
import { numberOf, outOf } from "../text/format";
import { usePermissions } from "../users/permissions";
import { rollBack } from "./ServiceActions";

const MAX_TASKS = 200;

/** The tasks of an unfinished update, by revision, with the buttons for its canaries. */
export function Rollout({ service, stored }: { service: ServiceRow; stored: Service }) {
  const { rows = [], total = 0 } =
    useWatch("Lists/Tasks", { service_id: service.id, without_ended: true, limit: MAX_TASKS }).response ?? {};
  const canary = rows.find((task) => task.canary);
  const canDecide = usePermissions().has("OPERATOR", service.labels) && stored.update_status?.state === "PAUSED";
  const revisions = [...new Set(rows.map((task) => task.revision))].sort((a, b) => numberOf(b) - numberOf(a));
  const actions = canary && canDecide && (
    <>
      <button onClick={() => rollBack(stored)}>Cancel the update</button>
      {service.state === "UPDATING" && (
        <button class="primary" onClick={() => promote(service, canary.revision)}>
          Promote
        </button>
      )}
    </>
  );
  return (
    <Card title="Rollout" actions={actions}>
      {revisions.map((revision) => {
        const tasks = rows.filter((task) => task.revision === revision);
        return (
          <div key={revision} class="rollout">
            <div>
              <b>{revision ? `Revision ${revision}` : "An older revision"}</b>
              <small>{outOf(tasks.filter((task) => toneOfTask(task) === "good").length, tasks.length)} running</small>
            </div>
            <div class="toolbar">
              {tasks.map((task) => (
                <a key={task.id} class="button" title={stateOfTask(task)} href={pathTo("services", service.id, "logs", task.id)}>
                  <State tone={toneOfTask(task)}>
                    {task.name}
                    {task.canary && " (canary)"}
                  </State>
                </a>
              ))}
            </div>
          </div>
        );
      })}
      {total > rows.length && <small>Showing {outOf(rows.length, total)} tasks.</small>}
    </Card>
  );
}

const promote = ({ id, name = "" }: ServiceRow, revision?: string) =>
  ask({
    title: `Promote revision ${revision ?? ""} of ${name}?`,
    body: <p>The other tasks are replaced in a rolling update. The canaries stop when it is complete.</p>,
    command: swarmctl("service", "promote", name),
    submit: "Promote",
    run: () => call("Rollouts/Promote", { service_id: id, revision }),
    done: "Promoted.",
  });

import type { ServiceRow, TaskRow } from "@contracts";
import { call } from "../api/client";
import { ask } from "../frame/Dialog";
import { NodeLink, ServiceLink } from "../frame/Links";
import { useQuery } from "../frame/query";
import { pathTo } from "../frame/route";
import { swarmctl } from "../parts/Command";
import { Choice } from "../parts/Form";
import { List, useList } from "../parts/List";
import { State, type Tone } from "../parts/State";
import { type Column, Detailed } from "../parts/Table";
import { Ago, clockTime, useNow } from "../parts/Time";
import { NOTHING, words } from "../text/format";
import { useUsageColumns } from "../usage/current";
import { usePermissions } from "../users/permissions";

const TASKS_ON_A_PAGE = 10;
const SHORTEST_SPAN_MS = 60_000;

export const stateOfTask = ({ state = "NEW", lost }: TaskRow): string => (lost ? "lost" : words(state));

export function toneOfTask({ state, ended, lost }: TaskRow): Tone {
  if (lost) return "bad";
  if (state === "RUNNING" || state === "COMPLETE") return "good";
  if (state === "FAILED" || state === "REJECTED" || state === "ORPHANED") return "bad";
  return ended ? "idle" : state === "PENDING" ? "warning" : "busy";
}

/** The tasks of a service or a node, each with its lifetime on a common timeline. */
export function TaskList({ service, nodeId }: { service?: ServiceRow; nodeId?: string }) {
  const [shown, setShown] = useQuery("tasks.show", service?.mode?.endsWith("job") ? "all" : "current");
  const list = useList("Lists/Tasks", { service_id: service?.id, node_id: nodeId, without_ended: shown !== "all" }, TASKS_ON_A_PAGE);
  const rows = list.response?.rows ?? [];
  const usage = useUsageColumns("TASK", rows);
  const hasShell = usePermissions().has("shell", service?.labels);
  const canReplace = usePermissions().has("OPERATOR", service?.labels) && !!service && !service.mode?.endsWith("job");
  const now = useNow();
  const start = Math.min(now - SHORTEST_SPAN_MS, ...rows.map((task) => Date.parse(task.created_at ?? "") || now));
  const owner: Column<TaskRow> = service
    ? ["Node", (task) => <NodeLink id={task.node_id} name={task.node_name} />, "extra"]
    : [
        "Service",
        (task) =>
          task.service_id ? (
            <ServiceLink id={task.service_id} name={task.service_name} />
          ) : (
            <a href={pathTo("frameworks", task.service_name)}>{task.service_name}</a>
          ),
        "extra",
      ];
  return (
    <List
      title="Tasks"
      list={list}
      rows={rows}
      keyOf={(task) => task.id}
      empty={shown === "all" ? "There are no tasks." : "There are no active tasks."}
      actions={
        <Choice
          label="Tasks to show"
          value={shown}
          options={[
            ["all", "All"],
            ["current", "Active"],
          ]}
          onChange={setShown}
        />
      }
      columns={[
        ["Task", (task) => <span title={task.id}>{task.name}</span>],
        owner,
        ["Revision", (task) => <Detailed detail={task.canary && "canary"}>{task.revision ?? NOTHING}</Detailed>, "extra"],
        [
          "State",
          (task) => (
            <Detailed
              detail={task.reason?.next_try_at ? `Next attempt at ${clockTime(new Date(task.reason.next_try_at))}` : task.reason?.summary}
            >
              <State tone={toneOfTask(task)}>{stateOfTask(task)}</State>
            </Detailed>
          ),
          "wide",
        ],
        ["Since", (task) => <Ago time={task.since} />, "extra"],
        ["Timeline", (task) => <Life task={task} start={start} now={now} />, "extra"],
        ...usage,
        ["Open", (task) => task.service_id && <TaskLinks task={task} hasShell={hasShell} canReplace={canReplace} />, "buttons"],
      ]}
    />
  );
}

/** A task's wait is hatched. A task that has ended has one bar, from its creation to its end. */
function Life({ task, start, now }: { task: TaskRow; start: number; now: number }) {
  const created = Date.parse(task.created_at ?? "");
  const since = Date.parse(task.since ?? "");
  const runs = task.state === "RUNNING";
  const percent = (span: number) => `${Math.max(0, Math.round((100 * span) / (now - start)))}%`;
  const between = (from: number, to: number) => ({ left: percent(from - start), right: percent(now - to) });
  const label = `created at ${clockTime(new Date(created))}, ${words(task.state ?? "NEW")} at ${clockTime(new Date(since))}`;
  return (
    <div class={`life ${toneOfTask(task)}`} role="img" aria-label={label} title={label}>
      {task.ended ? <i style={between(created, since)} /> : <i class="waits warning" style={between(created, runs ? since : now)} />}
      {runs && <i style={between(since, now)} />}
    </div>
  );
}

function TaskLinks({ task, hasShell, canReplace }: { task: TaskRow; hasShell: boolean; canReplace: boolean }) {
  const link = (title: string) => (
    <a href={pathTo("services", task.service_id, title.toLowerCase(), task.id)} aria-label={`${title} of ${task.name ?? ""}`}>
      {title}
    </a>
  );
  return (
    <>
      {hasShell && task.state === "RUNNING" && !task.lost && link("Shell")}
      {task.node_id && link("Logs")}
      {canReplace && task.state === "RUNNING" && !task.lost && (
        <button aria-label={`Replace ${task.name ?? ""}`} onClick={() => replace(task)}>
          Replace
        </button>
      )}
    </>
  );
}

const replace = ({ id = "", name = "" }: TaskRow) =>
  ask({
    title: `Replace the task ${name}?`,
    body: <p>It stops, and a new task takes its place. Files outside its volumes are deleted.</p>,
    command: swarmctl("task", "remove", id),
    submit: "Replace",
    isDangerous: true,
    run: () => call("Control/RemoveTask", { task_id: id }),
    done: `Replacing ${name}.`,
  });

import type { ServiceRow, TaskRow } from "@contracts";
import type { ComponentChildren } from "preact";
import { useRef } from "preact/hooks";
import { useWatch } from "../api/watch";
import { goTo } from "../frame/route";
import { Choice } from "../parts/Form";
import { Card } from "../parts/Layout";
import { Pending } from "../parts/State";
import { words } from "../text/format";

const MAX_CHOICES = 200;

export interface InTask {
  taskId: string;
  service: ServiceRow;
}

/** The options of a choice among tasks. The chosen one is always among them. */
export function taskOptions(tasks: TaskRow[], chosen?: string): [string, string][] {
  const describe = ({ id = "", name = "", node_name = "no node", state = "NEW", lost }: TaskRow) =>
    `${name} on ${node_name}${state === "RUNNING" && !lost ? "" : ` (${lost ? "lost" : words(state)}, ${id.slice(0, 6)})`}`;
  const options = tasks.map((task): [string, string] => [task.id ?? "", describe(task)]);
  return !chosen || tasks.some(({ id }) => id === chosen) ? options : [...options, [chosen, `task ${chosen}`]];
}

interface Props {
  title: string;
  service: ServiceRow;
  taskId?: string;
  View: (props: InTask) => ComponentChildren;
}

/** Shows a view of one running task. It never moves to another task by itself: someone may be typing. */
export function TaskChoice({ title, service, taskId, View }: Props) {
  const { response, error } = useWatch("Lists/Tasks", {
    service_id: service.id,
    without_ended: true,
    search: "running",
    limit: MAX_CHOICES,
  });
  const running = response?.rows?.filter((task) => task.state === "RUNNING") ?? [];
  const first = useRef(taskId);
  const chosen = (first.current ||= running[0]?.id);
  if (!chosen)
    return <Card title={title}>{response ? <p class="empty">This service has no running tasks.</p> : <Pending error={error} />}</Card>;
  const choose = (id: string) => goTo("services", service.id, title.toLowerCase(), id);
  return (
    <Card title={title} actions={<Choice label="Task" value={chosen} options={taskOptions(running, chosen)} onChange={choose} />}>
      <View taskId={chosen} service={service} />
    </Card>
  );
}

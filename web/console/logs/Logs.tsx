import type { ServiceRow } from "@contracts";
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { useWatch } from "../api/watch";
import { goTo } from "../frame/route";
import { Command, swarmctl } from "../parts/Command";
import { saveFile } from "../parts/Files";
import { Choice, Search } from "../parts/Form";
import { Card } from "../parts/Layout";
import { ErrorNote } from "../parts/State";
import { clockTime } from "../parts/Time";
import { taskOptions } from "../tasks/TaskChoice";
import { numberOf } from "../text/format";
import type { Line } from "./buffer";
import { useLog } from "./follow";

const MAX_NAMED_TASKS = 200;
const SHORT_ID_LENGTH = 8;
const NEAR_END_PX = 24;

export function Logs({ service, taskId }: { service: ServiceRow; taskId?: string }) {
  const { id = "", name = "" } = service;
  const [isPaused, setPaused] = useState(false);
  const [search, setSearch] = useState("");
  const tasks = useWatch("Lists/Tasks", { service_id: id, limit: MAX_NAMED_TASKS }).response?.rows?.filter((task) => task.node_id) ?? [];
  const { lines, error } = useLog(
    taskId ? { task_ids: [taskId] } : { service_ids: [id] },
    taskId ? 1 : numberOf(service.wanted_tasks),
    isPaused,
  );
  const names = new Map(tasks.map((task) => [task.id, task.name]));
  const sourceOf = (line: Line) => names.get(line.taskId) ?? line.taskId.slice(0, SHORT_ID_LENGTH);
  const shown = search ? lines.filter((line) => line.text.toLowerCase().includes(search.toLowerCase())) : lines;
  const save = () => saveFile(`${name}.log`, shown.map((line) => `${line.time} ${sourceOf(line)} ${line.text}\n`).join(""));
  const actions = (
    <>
      <Choice
        label="Task"
        value={taskId ?? ""}
        options={[["", "All tasks"], ...taskOptions(tasks, taskId)]}
        onChange={(chosen) => goTo("services", id, "logs", chosen)}
      />
      <Search label="Search logs" value={search} onChange={setSearch} />
      <button onClick={() => setPaused(!isPaused)}>{isPaused ? "Follow" : "Pause"}</button>
      <button onClick={save}>Save</button>
    </>
  );
  return (
    <>
      <Card title="Logs" actions={actions}>
        <ErrorNote error={error} />
        <Lines lines={shown} sourceOf={sourceOf} empty={search ? "No line matches the search." : "No logs yet."} />
      </Card>
      <Command line={swarmctl("service", "logs", "--follow", name)} />
    </>
  );
}

/** Stays at the last line, unless the reader has scrolled up. */
function Lines({ lines, sourceOf, empty }: { lines: Line[]; sourceOf: (line: Line) => string; empty: string }) {
  const view = useRef<HTMLDivElement>(null);
  const wasAtEnd = !view.current || view.current.scrollHeight - view.current.scrollTop - view.current.clientHeight < NEAR_END_PX;
  useLayoutEffect(() => {
    if (wasAtEnd) view.current?.scrollTo(0, view.current.scrollHeight);
  });
  return (
    <div ref={view} class="log" role="log" aria-live="off" aria-label="Lines" tabIndex={0}>
      {lines.length === 0 && <p class="empty">{empty}</p>}
      {lines.map((line) => (
        <LogLine key={line.number} line={line} source={sourceOf(line)} />
      ))}
    </div>
  );
}

function LogLine({ line, source }: { line: Line; source: string }) {
  return useMemo(
    () => (
      <div>
        <small title={line.time}>
          {clockTime(new Date(line.time))} {source} {line.isStderr && <b>stderr</b>}
        </small>
        <samp>{line.text}</samp>
      </div>
    ),
    [line, source],
  );
}

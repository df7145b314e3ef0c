import type { LogSelector, ServiceRow, TaskRow } from "@contracts";
import type { ComponentChildren } from "preact";
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { useWatch } from "../api/watch";
import { useQuery } from "../frame/query";
import { goTo } from "../frame/route";
import { Command, swarmctl } from "../parts/Command";
import { saveFile } from "../parts/Files";
import { Choice, Search } from "../parts/Form";
import { Card } from "../parts/Layout";
import { ErrorNote } from "../parts/State";
import { clockTime } from "../parts/Time";
import { taskOptions } from "../tasks/TaskChoice";
import { count, hueOf, numberOf } from "../text/format";
import type { Line } from "./buffer";
import { MAX_LINES } from "./buffer";
import { useLog } from "./follow";
import { structured } from "./styling";
import { useTimeRange } from "./timeRange";

const MAX_NAMED_TASKS = 200;
const SHORT_ID_LENGTH = 8;
const NEAR_END_PX = 24;

export function Logs({ service, taskId }: { service: ServiceRow; taskId?: string }) {
  const { id = "", name = "" } = service;
  const tasks = useWatch("Lists/Tasks", { service_id: id, limit: MAX_NAMED_TASKS }).response?.rows?.filter((task) => task.node_id) ?? [];
  return (
    <>
      <LogView
        name={name}
        selector={taskId ? { task_ids: [taskId] } : { service_ids: [id] }}
        tasks={tasks}
        followed={taskId ? 1 : numberOf(service.wanted_tasks)}
      >
        <Choice
          label="Task"
          value={taskId ?? ""}
          options={[["", "All tasks"], ...taskOptions(tasks, taskId)]}
          onChange={(chosen) => goTo("services", id, "logs", chosen)}
        />
      </LogView>
      <Command line={swarmctl("service", "logs", "--follow", name)} />
    </>
  );
}

interface ViewProps {
  name: string;
  selector: LogSelector;
  tasks: Pick<TaskRow, "id" | "name">[];
  /** About how many tasks the selector has. */
  followed: number;
  children?: ComponentChildren;
}

export function LogView({ name, selector, tasks, followed, children }: ViewProps) {
  const [isPaused, setPaused] = useState(false);
  const [search, setSearch] = useQuery("search");
  const { range, controls } = useTimeRange();
  const { lines, error } = useLog(selector, followed, isPaused, range);
  const names = new Map(tasks.map((task) => [task.id, task.name]));
  const sourceOf = (line: Line) => names.get(line.taskId) ?? line.taskId.slice(0, SHORT_ID_LENGTH);
  const shown = search ? lines.filter((line) => line.text.toLowerCase().includes(search.toLowerCase())) : lines;
  const save = () => saveFile(`${name}.log`, shown.map((line) => `${line.time} ${sourceOf(line)} ${line.text}\n`).join(""));
  const actions = (
    <>
      {children}
      {controls}
      <Search label="Search logs" value={search} onChange={setSearch} />
      <button onClick={() => setPaused(!isPaused)}>{isPaused ? "Follow" : "Pause"}</button>
      <button onClick={save}>Save</button>
    </>
  );
  return (
    <Card title="Logs" actions={actions}>
      <ErrorNote error={error} />
      <Lines
        lines={shown}
        sourceOf={sourceOf}
        empty={search ? "No line matches the search." : range.since ? "No logs in this time." : "No logs yet."}
      />
      {lines.length === MAX_LINES && <small>These are the last {count(MAX_LINES)} lines. Choose a time range for earlier ones.</small>}
    </Card>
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
          {clockTime(new Date(line.time))}{" "}
          <span class="hued" style={{ "--hue": hueOf(source) }}>
            {source}
          </span>{" "}
          {line.isStderr && <b>stderr</b>}
        </small>
        <samp>
          {(structured(line.text) ?? line.spans).map(({ text, look }, index) =>
            look ? (
              <span key={index} class={look}>
                {text}
              </span>
            ) : (
              text
            ),
          )}
        </samp>
      </div>
    ),
    [line, source],
  );
}

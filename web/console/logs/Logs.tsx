import type { LogSelector, ServiceRow, TaskRow } from "@contracts";
import type { ComponentChildren } from "preact";
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { useSettled, useWatch } from "../api/watch";
import { useQuery } from "../frame/query";
import { goTo } from "../frame/route";
import { Command, swarmctl } from "../parts/Command";
import { saveFile } from "../parts/Files";
import { Choice, Search } from "../parts/Form";
import { Card } from "../parts/Layout";
import { ErrorNote, State } from "../parts/State";
import { clockTime, dateAndTime } from "../parts/Time";
import { taskOptions } from "../tasks/TaskChoice";
import { count, hueOf, numberOf, visible } from "../text/format";
import type { Line } from "./buffer";
import { MAX_LINES } from "./buffer";
import { type TimeRange, useLog } from "./follow";
import { structured } from "./styling";
import { useTimeRange } from "./timeRange";

const MAX_NAMED_TASKS = 200;
const MAX_NAMED_NODES = 5;
const SHORT_ID_LENGTH = 8;
const NEAR_END_PX = 24;

export function Logs({ service, taskId }: { service: ServiceRow; taskId?: string }) {
  const { id = "", name = "" } = service;
  const tasks = useWatch("Lists/Tasks", { service_id: id, limit: MAX_NAMED_TASKS }).response?.rows?.filter((task) => task.node_id) ?? [];
  return (
    <>
      <LogView
        name={name}
        selector={{ service_ids: [id], task_ids: taskId ? [taskId] : undefined }}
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
  removedOfStack?: string;
  children?: ComponentChildren;
}

export function LogView({ name, selector, tasks, followed, removedOfStack, children }: ViewProps) {
  const [isPaused, setPaused] = useState(false);
  const [search, setSearch] = useQuery("search");
  const { range, controls } = useTimeRange();
  const log = useLog({ selector, tasks: followed, search: useSettled(search), removedOfStack, ...range }, isPaused);
  const names = new Map(tasks.map((task) => [task.id, task.name]));
  const sourceOf = (line: Line) => names.get(line.taskId) ?? log.names.get(line.taskId) ?? line.taskId.slice(0, SHORT_ID_LENGTH);
  const shown = log.lines ?? [];
  const save = () => saveFile(`${name}.log`, shown.map((line) => `${line.time} ${sourceOf(line)} ${line.text}\n`).join(""));
  const actions = (
    <>
      {children}
      {controls}
      <Search label="Search logs" value={search} onChange={setSearch} />
      <button onClick={() => setPaused(!isPaused)}>{isPaused ? "Follow" : "Pause"}</button>
      <button onClick={save}>Download</button>
    </>
  );
  return (
    <Card title="Logs" actions={actions}>
      <ErrorNote error={log.error} />
      {log.missing.length > 0 && (
        <p class="note" role="status">
          <State tone="warning">Lines may be missing: {visible(log.missing.slice(0, MAX_NAMED_NODES).join("; "))}.</State>
        </p>
      )}
      <Lines lines={shown} sourceOf={sourceOf} empty={log.lines ? whyEmpty(search, range) : "Loading…"} />
      {shown.length === MAX_LINES && <small>These are the last {count(MAX_LINES)} lines. Choose a time range for earlier ones.</small>}
    </Card>
  );
}

function whyEmpty(search: string, { since }: TimeRange): string {
  if (search) return "No line matches the search.";
  return since ? "No logs in this time." : "No logs yet.";
}

/** The date is shown unless it is today. */
const timeOf = (time: Date) => (time.toDateString() === new Date().toDateString() ? clockTime(time) : dateAndTime(time));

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
          {timeOf(new Date(line.time))}{" "}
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

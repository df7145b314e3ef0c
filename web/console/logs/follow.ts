import type { LogMessage, LogSelector } from "@contracts";
import { useEffect, useMemo, useState } from "preact/hooks";
import { connection } from "../api/client";
import { isFinal, type Refusal } from "../api/errors";
import { Stream } from "../api/stream";
import { useIsLive } from "../api/watch";
import { type Line, LogBuffer, MAX_LINES } from "./buffer";

const DRAW_EVERY_MS = 200;
const RETRY_MS = 2000;

/** Times in ISO 8601. Without an end, the log is followed. */
export interface TimeRange {
  since?: string;
  until?: string;
}

export interface LogRequest extends TimeRange {
  /** With both services and tasks, only those tasks. */
  selector: LogSelector;
  /** About how many tasks it has. */
  tasks: number;
  /** Only lines with this text, in any letter case. */
  search: string;
  /** Adds the services that this stack had. */
  removedOfStack?: string;
}

const patternOf = (text: string) => text.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&");

/** Reads what the nodes keep, and then follows the log. After a pause or a change of manager, it resumes where it stopped. */
export function useLog({ selector, tasks, search, since, until, removedOfStack }: LogRequest, isPaused: boolean) {
  const log = useMemo(
    () => ({ buffer: new LogBuffer(search), names: new Map<string, string>(), hasSearched: false }),
    [since, until, search, removedOfStack, JSON.stringify(selector)],
  );
  const [lines, setLines] = useState<Line[]>();
  const [error, setError] = useState<string>();
  const [missing, setMissing] = useState<string[]>([]);
  const [attempt, setAttempt] = useState(0);
  useEffect(() => setLines(undefined), [log]);
  const isActive = useIsLive() && !(isPaused && log.hasSearched);

  useEffect(() => {
    if (!isActive) return;
    let drawing: number | undefined;
    let retrying: number | undefined;
    let stream: { cancel(): void } | undefined;
    const tail = Math.ceil(MAX_LINES / Math.max(tasks, 1));
    function draw() {
      drawing = undefined;
      setLines(log.buffer.lines);
    }
    function add(messages: LogMessage[]) {
      for (const message of messages) log.buffer.add(message);
      drawing ??= window.setTimeout(draw, DRAW_EVERY_MS);
    }
    function retry(refusal?: Refusal) {
      setError(refusal?.message);
      if (refusal ? !isFinal(refusal) : !until) retrying = window.setTimeout(() => setAttempt(attempt + 1), RETRY_MS);
    }
    function searchNodes() {
      log.buffer.resume();
      setMissing([]);
      const query = { since, until, tail, pattern: patternOf(search), ignore_case: true };
      stream = new Stream(
        connection,
        "TaskLogs/Search",
        { ...selector, removed_stack: removedOfStack, query },
        {
          onMessage({ lines: { task_id = "", task_name = "", messages = [] } = {}, missing: node }) {
            if (node) setMissing((earlier) => [...earlier, node.reason ?? ""]);
            log.names.set(task_id, task_name);
            add(messages.map((message) => ({ ...message, context: { task_id } })));
          },
          onEnd(refusal) {
            // A leader of an earlier release can only follow.
            const cannotSearch = refusal?.code === "Unimplemented";
            if (refusal && !cannotSearch) {
              retry(refusal);
              return;
            }
            log.hasSearched = true;
            draw();
            if (cannotSearch || !until) follow();
          },
        },
      );
    }
    function follow() {
      const isInRange = ({ timestamp = "" }: LogMessage) =>
        !(Date.parse(timestamp) > Date.parse(until ?? "") || Date.parse(timestamp) < Date.parse(since ?? ""));
      // A tail of -n-1 requests the last n lines of each task.
      const options = { follow: !until, since: log.buffer.resume() ?? since, tail: until ? undefined : String(-tail - 1) };
      stream = new Stream(
        connection,
        "Logs/SubscribeLogs",
        { selector: selector.task_ids ? { task_ids: selector.task_ids } : selector, options },
        { onMessage: ({ messages = [] }) => add(messages.filter(isInRange)), onEnd: retry },
      );
    }
    setError(undefined);
    if (!log.hasSearched) searchNodes();
    else if (!until) follow();
    return () => {
      stream?.cancel();
      clearTimeout(drawing);
      clearTimeout(retrying);
    };
  }, [isActive, attempt, log]);
  return { lines, names: log.names, error, missing };
}

import type { LogMessage, LogSelector } from "@contracts";
import { useEffect, useMemo, useState } from "preact/hooks";
import { connection } from "../api/client";
import { isFinal } from "../api/errors";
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

/** Follows the logs of about this many tasks. After a pause or a change of manager, it resumes where it stopped. */
export function useLog(selector: LogSelector, tasks: number, isPaused: boolean, { since, until }: TimeRange) {
  const buffer = useMemo(() => new LogBuffer(), [since, until]);
  const [lines, setLines] = useState<Line[]>([]);
  const [error, setError] = useState<string>();
  const [attempt, setAttempt] = useState(0);
  useEffect(() => setLines([]), [buffer]);
  const follows = useIsLive() && !isPaused;

  useEffect(() => {
    if (!follows) return;
    let drawing: number | undefined;
    let retrying: number | undefined;
    function draw() {
      drawing = undefined;
      setLines(buffer.lines);
    }
    setError(undefined);
    // A tail of -n-1 requests the last n lines of each task.
    const tail = until ? undefined : String(-Math.ceil(MAX_LINES / Math.max(tasks, 1)) - 1);
    const resumed = buffer.resume();
    const options = { follow: !until, since: until ? since : (resumed ?? since), tail };
    const isInRange = ({ timestamp = "" }: LogMessage) =>
      !(Date.parse(timestamp) > Date.parse(until ?? "") || Date.parse(timestamp) < Date.parse(since ?? ""));
    const stream = new Stream(
      connection,
      "Logs/SubscribeLogs",
      { selector, options },
      {
        onMessage({ messages = [] }) {
          for (const message of messages.filter(isInRange)) buffer.add(message);
          drawing ??= window.setTimeout(draw, DRAW_EVERY_MS);
        },
        onEnd(refusal) {
          setError(refusal?.message);
          if (refusal ? !isFinal(refusal) : !until) retrying = window.setTimeout(() => setAttempt(attempt + 1), RETRY_MS);
        },
      },
    );
    return () => {
      stream.cancel();
      clearTimeout(drawing);
      clearTimeout(retrying);
    };
  }, [follows, attempt, buffer]);
  return { lines, error };
}

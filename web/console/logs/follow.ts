import type { LogSelector } from "@contracts";
import { useEffect, useState } from "preact/hooks";
import { connection } from "../api/client";
import { isFinal } from "../api/errors";
import { Stream } from "../api/stream";
import { useIsLive } from "../api/watch";
import { type Line, LogBuffer, MAX_LINES } from "./buffer";

const DRAW_EVERY_MS = 200;
const RETRY_MS = 2000;

/** Follows the logs of about this many tasks. After a pause or a change of manager, it resumes where it stopped. */
export function useLog(selector: LogSelector, tasks: number, isPaused: boolean) {
  const [buffer] = useState(() => new LogBuffer());
  const [lines, setLines] = useState<Line[]>([]);
  const [error, setError] = useState<string>();
  const [attempt, setAttempt] = useState(0);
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
    const options = { follow: true, since: buffer.resume(), tail: String(-Math.ceil(MAX_LINES / Math.max(tasks, 1)) - 1) };
    const stream = new Stream(
      connection,
      "Logs/SubscribeLogs",
      { selector, options },
      {
        onMessage({ messages = [] }) {
          for (const message of messages) buffer.add(message);
          drawing ??= window.setTimeout(draw, DRAW_EVERY_MS);
        },
        onEnd(refusal) {
          setError(refusal?.message);
          if (!refusal || !isFinal(refusal)) retrying = window.setTimeout(() => setAttempt(attempt + 1), RETRY_MS);
        },
      },
    );
    return () => {
      stream.cancel();
      clearTimeout(drawing);
      clearTimeout(retrying);
    };
  }, [follows, attempt]);
  return { lines, error };
}

import type { LogMessage } from "@contracts";
import { decodeText, fromBase64 } from "../api/bytes";
import { colored, type Span } from "./styling";

export const MAX_LINES = 2000;
const MAX_LINE_LENGTH = 4096;
const GAP_NOTE = "skep: lines since "; // a node says that lines are missing, whatever the search is
const OVERLAP_MS = 30_000; // for lines that were in flight, and for nodes whose clocks differ

export interface Line {
  number: number;
  /** With nine fractional digits, so that times sort as text. */
  time: string;
  taskId: string;
  isStderr: boolean;
  /** Without color codes. */
  text: string;
  spans: Span[];
}

const identityOf = (line: Line) => `${line.time} ${line.taskId} ${line.text}`;
const padded = (time: string) => time.replace(/(?:\.(\d+))?Z$/, (_, digits?: string) => `.${(digits ?? "").padEnd(9, "0")}Z`);

/** The newest lines of some tasks, by time, and each once even if subscriptions overlap. */
export class LogBuffer {
  #lines: Line[] = [];
  #count = 0;
  readonly #expectedAgain = new Map<string, number>();

  /** It keeps only the lines that contain this text, in any letter case. */
  constructor(private readonly search = "") {}

  get lines(): Line[] {
    this.#trim();
    return [...this.#lines];
  }

  /** Prepares for a new subscription, and returns the time from which it should start. */
  resume(): string | undefined {
    this.#expectedAgain.clear();
    for (const identity of this.lines.map(identityOf)) this.#expectedAgain.set(identity, (this.#expectedAgain.get(identity) ?? 0) + 1);
    const newest = this.#lines.at(-1);
    return newest && new Date(Date.parse(newest.time) - OVERLAP_MS).toISOString();
  }

  add({ data, timestamp = new Date(0).toISOString(), context, stream }: LogMessage): void {
    const source = { time: padded(timestamp), taskId: context?.task_id ?? "", isStderr: stream === "LOG_STREAM_STDERR" };
    for (const whole of decodeText(fromBase64(data))
      .replace(/\r?\n$/, "")
      .split(/\r?\n/)) {
      if (!whole.toLowerCase().includes(this.search.toLowerCase()) && !whole.startsWith(GAP_NOTE)) continue;
      const spans = colored(whole.length > MAX_LINE_LENGTH ? `${whole.slice(0, MAX_LINE_LENGTH)}… (truncated)` : whole);
      const line = { ...source, spans, text: spans.map((span) => span.text).join(""), number: this.#count++ };
      const expected = this.#expectedAgain.get(identityOf(line));
      if (expected) this.#expectedAgain.set(identityOf(line), expected - 1);
      else this.#lines.push(line);
    }
    if (this.#lines.length > 2 * MAX_LINES) this.#trim();
  }

  #trim(): void {
    this.#lines = this.#lines.sort((a, b) => Number(a.time > b.time) - Number(a.time < b.time)).slice(-MAX_LINES);
  }
}

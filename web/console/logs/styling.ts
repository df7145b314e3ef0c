import { visible } from "../text/format";

export interface Span {
  text: string;
  /** CSS classes. */
  look: string;
}

const COLOR_CODE = /\x1b\[([\d;]*)m/;

const COLORS = ["gray", "red", "green", "yellow", "blue", "magenta", "cyan", ""];

/** Splits a line at its color codes. Every other control character is spelled out. */
export function colored(line: string): Span[] {
  let [color, weight] = ["", ""];
  return line.split(COLOR_CODE).flatMap((part, index) => {
    if (index % 2 === 0) return part ? [{ text: visible(part), look: `${color} ${weight}`.trim() }] : [];
    // Extended colors have arguments, and become the default color.
    for (const code of part
      .replace(/\b([34])8;(5;\d+|2(;\d+){3})/g, (_, layer: string) => `${layer}9`)
      .split(";")
      .map(Number)) {
      if (code === 0) [color, weight] = ["", ""];
      else if (code === 1 || code === 22) weight = code === 1 ? "bold" : "";
      else if ((code >= 30 && code <= 39) || (code >= 90 && code <= 97)) color = COLORS[code % 10] ?? "";
    }
    return [];
  });
}

/** A line of JSON as its level, its message and its other fields; undefined for any other line. */
export function structured(line: string): Span[] | undefined {
  const fields = objectOf(line);
  function take(...names: string[]): string {
    const name = names.find((candidate) => typeof fields.get(candidate) === "string") ?? "\0";
    const value = fields.get(name) as string | undefined;
    fields.delete(name);
    return value ?? "";
  }
  const [level, message] = [take("level", "severity", "LogLevel"), take("msg", "message", "Message")];
  if (!message) return undefined;
  return [
    {
      text: level && `${visible(level.toUpperCase())} `,
      look: /^(err|fatal|crit|panic)/i.test(level) ? "red" : /^warn/i.test(level) ? "yellow" : "blue",
    },
    { text: visible(message), look: "" },
    { text: visible([...fields].map(([name, value]) => ` ${name}=${JSON.stringify(value)}`).join("")), look: "gray" },
  ];
}

function objectOf(line: string): Map<string, unknown> {
  try {
    // JavaScript would round a 64-bit ID.
    return new Map(line.startsWith("{") && !/[:,[]\s*-?\d{16}/.test(line) ? Object.entries(JSON.parse(line) as object) : []);
  } catch {
    return new Map(); // it only starts like JSON
  }
}

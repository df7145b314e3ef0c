import type { ComponentChildren } from "preact";
import { useMemo } from "preact/hooks";
import { useQuery } from "../frame/query";
import { Choice } from "../parts/Form";
import { type TimeRange } from "./follow";

const RANGES = [
  ["", "Any time"],
  ["5", "Last 5 minutes"],
  ["60", "Last hour"],
  ["1440", "Last day"],
  ["10080", "Last week"],
  ["custom", "Between…"],
] as const;

function isoOf(time: number | string): string | undefined {
  const date = new Date(time);
  return date.getTime() > 0 ? date.toISOString() : undefined;
}

const localOf = (iso?: string) => iso && new Date(Date.parse(iso) - 60_000 * new Date(iso).getTimezoneOffset()).toISOString().slice(0, 16);

/** The time range of logs, and the controls that choose it. The URL has UTC, so a link means the same in every zone. */
export function useTimeRange(): { range: TimeRange; controls: ComponentChildren } {
  const [minutes, setMinutes] = useQuery("minutes");
  const [from, setFrom] = useQuery("from");
  const [to, setTo] = useQuery("to");
  const recent = useMemo(() => (minutes ? isoOf(Date.now() - 60_000 * Number(minutes)) : undefined), [minutes]);
  const isCustom = minutes === "custom";
  const field = (label: string, value: string, set: (value: string) => void) => (
    <input
      type="datetime-local"
      aria-label={label}
      defaultValue={localOf(isoOf(value))}
      onChange={(event) => set(isoOf(event.currentTarget.value) ?? "")}
    />
  );
  return {
    range: isCustom ? { since: isoOf(from), until: isoOf(to) } : { since: recent },
    controls: (
      <>
        <Choice label="Time range" value={minutes} options={[...RANGES]} onChange={setMinutes} />
        {isCustom && field("From", from, setFrom)}
        {isCustom && field("To", to, setTo)}
      </>
    ),
  };
}

import type { HistoryRow } from "@contracts";
import { useEffect, useRef, useState } from "preact/hooks";
import type uPlot from "uplot";
import { useCell } from "../api/cell";
import { isDark } from "../frame/theme";
import { useLibrary } from "../libraries/load";
import { ErrorNote } from "../parts/State";
import { dateAndTime } from "../parts/Time";
import { byteRate, bytes, measured } from "../text/format";
import { PLOT_HEIGHT, plotOptions } from "./plotOptions";

interface Props {
  title: string;
  times: number[];
  /** One or two lines, by name. */
  lines: Record<string, number[] | undefined>;
  format: (value: number) => string;
  changes: HistoryRow[];
}

export function Chart({ title, times, lines, format, changes }: Props) {
  const { library, error } = useLibrary("chart");
  const place = useRef<HTMLDivElement>(null);
  const [plot, setPlot] = useState<uPlot>();
  const [pointed, onPoint] = useState<number>();
  const latestChanges = useRef(changes);
  latestChanges.current = changes;
  // A gap arrives as "NaN".
  const columns = Object.values(lines).map((values = []) => times.map((_, at) => (Number.isFinite(values[at]) ? values[at] : null)));

  useEffect(() => {
    const element = place.current;
    if (!library || !element) return;
    const plotted = {
      lines: columns.length,
      format,
      isBytes: format === bytes || format === byteRate,
      changes: () => latestChanges.current,
      onPoint,
    };
    const made = new library.Plot(plotOptions(element.clientWidth, plotted), [times, ...columns], element);
    const resizes = new ResizeObserver(() => made.setSize({ width: element.clientWidth, height: PLOT_HEIGHT }));
    resizes.observe(element);
    setPlot(made);
    return () => {
      resizes.disconnect();
      made.destroy();
    };
  }, [library, useCell(isDark)]);
  useEffect(() => plot?.setData([times, ...columns]), [plot, times]);

  const shown = (values: (number | null | undefined)[] = []) =>
    pointed === undefined ? values.findLast((value) => value !== null) : values[pointed];
  const peak = Math.max(...columns.flat().map((value) => value ?? 0));
  return (
    <figure class="chart">
      <figcaption>
        <b>{pointed === undefined ? title : dateAndTime(new Date((times[pointed] ?? 0) * 1000))}</b>
        {Object.keys(lines).map((name, index) => (
          <small key={name}>
            {measured(shown(columns[index]) ?? undefined, format)} {name}
          </small>
        ))}
      </figcaption>
      <ErrorNote error={error} />
      <div ref={place} role="img" aria-label={`${title} over time, at most ${format(peak)}`} style={{ height: `${PLOT_HEIGHT}px` }} />
    </figure>
  );
}

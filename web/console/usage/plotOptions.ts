import type { HistoryRow } from "@contracts";
import type uPlot from "uplot";
import { colorOf } from "../frame/theme";
import { clockTime, dateAndTime } from "../parts/Time";

export const PLOT_HEIGHT = 170;
const DAY_SECONDS = 86_400;
const LABEL_WIDTH = 12;
const DASH = [4, 3];
const BINARY_STEPS = Array.from({ length: 56 }, (_, power) => 2 ** power);

interface Plotted {
  lines: number;
  format: (value: number) => string;
  isBytes: boolean;
  changes: () => HistoryRow[];
  onPoint: (index?: number) => void;
}

function timeOf(seconds: number, step: number): string {
  const time = new Date(seconds * 1000);
  if (step >= DAY_SECONDS) return dateAndTime(time).slice("0000-".length, "0000-00-00".length);
  return clockTime(time).slice(0, step < 60 ? undefined : "00:00".length);
}

export function plotOptions(width: number, { lines, format, isBytes, changes, onPoint }: Plotted): uPlot.Options {
  const [accent, fill, quiet, line, bad] = ["--accent", "--accent-wash", "--quiet", "--line", "--bad"].map(colorOf);
  const axis = { stroke: quiet, font: `11px ${getComputedStyle(document.body).fontFamily}`, ticks: { show: false } };
  const series = [
    { stroke: accent, fill },
    { stroke: quiet, dash: DASH },
  ].slice(0, lines);
  const lowestTop = isBytes ? 1024 : 0.02;
  return {
    width,
    height: PLOT_HEIGHT,
    legend: { show: false },
    cursor: { y: false, drag: { x: false }, sync: { key: "usage" } },
    scales: { y: { range: (_plot, _min, max) => [0, Math.max(max * 1.15, lowestTop)] } },
    series: [{}, ...series.map((look) => ({ ...look, width: 1.5, points: { show: false } }))],
    axes: [
      {
        ...axis,
        size: 24,
        space: 56,
        grid: { show: false },
        values: (_plot, times, _axis, _space, step) => times.map((time) => timeOf(time, step)),
      },
      {
        ...axis,
        size: 78,
        space: 24,
        grid: { stroke: line, width: 1 },
        values: (_plot, values) => values.map(format),
        ...(isBytes && { incrs: BINARY_STEPS }),
      },
    ],
    hooks: {
      setCursor: [(plot) => onPoint(plot.cursor.idx ?? undefined)],
      draw: [(plot) => mark(plot, changes(), (change) => (change.trouble ? bad : quiet))],
    },
  };
}

/** Draws a vertical line for each change, with the number that it has in the list below the charts, if there is room. */
function mark(plot: uPlot, changes: HistoryRow[], colorFor: (change: HistoryRow) => string | undefined): void {
  const { left, top, width, height } = plot.bbox;
  let firstFree = left;
  plot.ctx.save();
  Object.assign(plot.ctx, { textAlign: "center", textBaseline: "bottom" });
  for (const [index, change] of changes.entries()) {
    const x = Math.round(plot.valToPos(Date.parse(change.at ?? "") / 1000, "x", true));
    if (x < left || x > left + width) continue;
    plot.ctx.fillStyle = colorFor(change) ?? "";
    plot.ctx.fillRect(x, top, 1, height);
    if (x < firstFree) continue;
    plot.ctx.fillText(String(index + 1), x, top);
    firstFree = x + LABEL_WIDTH * devicePixelRatio;
  }
  plot.ctx.restore();
}

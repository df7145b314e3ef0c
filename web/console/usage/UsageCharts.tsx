import type { HistoryRow, UsageSeries, UsageSeriesRequest_Of, UsageSeriesRequest_Range } from "@contracts";
import { useMemo } from "preact/hooks";
import { useWatch } from "../api/watch";
import { useQuery } from "../frame/query";
import { Choice } from "../parts/Form";
import { Card } from "../parts/Layout";
import { Pending } from "../parts/State";
import { Ago } from "../parts/Time";
import { byteRate, bytes, cores, rounded } from "../text/format";
import { Chart } from "./Chart";

const MAX_MARKERS = 6;

const RANGES = {
  "15": "Last 15 minutes",
  "60": "Last hour",
  "360": "Last 6 hours",
  "1440": "Last day",
  "10080": "Last week",
  "43200": "Last 30 days",
};

function seriesFor(minutes: number): UsageSeriesRequest_Range {
  if (minutes > 1440) return "MONTH";
  return minutes > 60 ? "DAY" : "HOUR";
}

// Keeps the last points of each column.
function lastMinutes(series: UsageSeries, minutes: number): UsageSeries {
  const points = (60 * minutes) / (series.step_seconds ?? 1);
  return Object.fromEntries(
    Object.entries(series).map(([name, column]: [string, unknown]) => [name, Array.isArray(column) ? column.slice(-points) : column]),
  );
}

export function UsageCharts({ of, id, changes = [] }: { of: UsageSeriesRequest_Of; id?: string; changes?: HistoryRow[] }) {
  const [range, setRange] = useQuery("usage.minutes", "60");
  const { response, error } = useWatch("Usage/Series", { of, id, range: seriesFor(Number(range)) });
  const series = useMemo(() => response && lastMinutes(response, Number(range)), [response, range]);
  return (
    <Card title="Resource usage" actions={<Choice label="Time range" value={range} options={Object.entries(RANGES)} onChange={setRange} />}>
      {series ? <Charts series={series} changes={changes} /> : <Pending error={error} />}
    </Card>
  );
}

function Charts({ series, changes }: { series: UsageSeries; changes: HistoryRow[] }) {
  const { times = [] } = series;
  if (times.length < 2) return <p class="empty">There is not enough data for a chart yet.</p>;
  const marked = changes
    .filter(({ at = "" }) => Date.parse(at) / 1000 >= (times[0] ?? 0))
    .slice(0, MAX_MARKERS)
    .reverse();
  const common = { times, changes: marked };
  return (
    <>
      <div class="charts">
        {series.request_rate && (
          <Chart title="Requests/s" format={rounded} lines={{ all: series.request_rate, errors: series.error_rate }} {...common} />
        )}
        {series.cpu_cores && <Chart title="CPU" format={cores} lines={{ used: series.cpu_cores }} {...common} />}
        {series.memory_bytes && <Chart title="Memory" format={bytes} lines={{ used: series.memory_bytes }} {...common} />}
        {series.disk_read_rate && (
          <Chart title="Disk" format={byteRate} lines={{ written: series.disk_write_rate, read: series.disk_read_rate }} {...common} />
        )}
        {series.network_receive_rate && (
          <Chart
            title="Network"
            format={byteRate}
            lines={{ in: series.network_receive_rate, out: series.network_transmit_rate }}
            {...common}
          />
        )}
      </div>
      {marked.length > 0 && (
        <ol class="markers" aria-label="Marked changes">
          {marked.map(({ at, summary, service_name: service, node_name: node }, index) => (
            <li key={index}>
              {[service ?? node, summary].filter(Boolean).join(": ")}, <Ago time={at} />
            </li>
          ))}
        </ol>
      )}
    </>
  );
}

import type { HistoryRow, UsageSeries, UsageSeriesRequest_Of, UsageSeriesRequest_Range } from "@contracts";
import { useState } from "preact/hooks";
import { useWatch } from "../api/watch";
import { Choice } from "../parts/Form";
import { Card } from "../parts/Layout";
import { Pending } from "../parts/State";
import { byteRate, bytes, cores } from "../text/format";
import { Chart } from "./Chart";

export function UsageCharts({ of, id, changes = [] }: { of: UsageSeriesRequest_Of; id?: string; changes?: HistoryRow[] }) {
  const [range, setRange] = useState<UsageSeriesRequest_Range>("HOUR");
  const { response, error } = useWatch("Usage/Series", { of, id, range });
  return (
    <Card
      title="Resource usage"
      actions={
        <Choice
          label="Time range"
          value={range}
          options={[
            ["HOUR", "Last hour"],
            ["DAY", "Last day"],
          ]}
          onChange={setRange}
        />
      }
    >
      {response ? <Charts series={response} changes={changes} /> : <Pending error={error} />}
    </Card>
  );
}

function Charts({ series, changes }: { series: UsageSeries; changes: HistoryRow[] }) {
  const { times = [] } = series;
  if (times.length < 2) return <p class="empty">There is not enough data for a chart yet.</p>;
  const common = { times, changes };
  return (
    <div class="charts">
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
  );
}

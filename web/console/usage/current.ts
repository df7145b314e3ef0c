import type { UsageFigures, UsageTopRequest_By } from "@contracts";
import { useWatch } from "../api/watch";
import type { Column } from "../parts/Table";
import { bytes, cores, measured } from "../text/format";

interface Row {
  id?: string;
}

/** Follows what the rows of a page use. */
export function useUsage(by: UsageTopRequest_By, rows: Row[] = []): (row: Row) => UsageFigures | undefined {
  const ids = rows.map((row) => row.id ?? "").sort();
  const { response } = useWatch("Usage/Top", ids.length > 0 && { by, ids, sort: "NAME", limit: ids.length });
  return (row) => response?.rows?.find(({ id }) => id === row.id)?.used;
}

export function useUsageColumns(by: UsageTopRequest_By, rows?: Row[]): Column<Row>[] {
  const usageOf = useUsage(by, rows);
  return [
    ["CPU", (row) => measured(usageOf(row)?.cpu_cores, cores), "extra number", by === "SERVICE" ? "cpu" : undefined],
    ["Memory", (row) => measured(usageOf(row)?.memory_bytes, bytes), "extra number", by === "SERVICE" ? "memory" : undefined],
  ];
}

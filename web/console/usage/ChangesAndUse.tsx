import type { HistoryRow } from "@contracts";
import { NodeLink, ServiceLink } from "../frame/Links";
import { Diff } from "../parts/Diff";
import { List, useList } from "../parts/List";
import { State } from "../parts/State";
import type { Column } from "../parts/Table";
import { Ago } from "../parts/Time";
import { NOTHING } from "../text/format";
import { UsageCharts } from "./UsageCharts";

const CHANGES_ON_A_PAGE = 10;
const FIELDS_SHOWN = 4;

const subject: Column<HistoryRow> = [
  "Subject",
  (row) =>
    row.service_id ? <ServiceLink id={row.service_id} name={row.service_name} /> : <NodeLink id={row.node_id} name={row.node_name} />,
];

/** The history of a service, a node or the cluster, below charts that mark the listed changes. */
export function ChangesAndUse({ serviceId, nodeId }: { serviceId?: string; nodeId?: string }) {
  const list = useList("Lists/History", { service_id: serviceId, node_id: nodeId }, CHANGES_ON_A_PAGE);
  const rows = list.response?.rows;
  return (
    <>
      <UsageCharts of={serviceId ? "SERVICE" : nodeId ? "NODE" : "CLUSTER"} id={serviceId ?? nodeId} changes={rows} />
      <List
        title="Changes"
        list={list}
        rows={rows}
        keyOf={(row) => [row.at, row.kind, row.service_id, row.node_id].join()}
        empty="There are no recent changes to show."
        columns={[
          ["When", (row) => <Ago time={row.last_at ?? row.at} />],
          ...(serviceId ? [] : [subject]),
          ["Who", (row) => row.author ?? NOTHING, "extra"],
          ["Change", (row) => <Change row={row} />, "wide"],
        ]}
      />
    </>
  );
}

function Change({ row }: { row: HistoryRow }) {
  const summary = row.trouble ? <State tone="bad">{row.summary}</State> : row.summary;
  return (
    <>
      {summary}
      <Diff changes={row.changes} max={FIELDS_SHOWN} />
    </>
  );
}

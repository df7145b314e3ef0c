import type { RouteRow } from "@contracts";
import { useWatch } from "../api/watch";
import { pathTo } from "../frame/route";
import { Card } from "../parts/Layout";
import { ErrorNote, State } from "../parts/State";
import { type Column, Detailed, Table } from "../parts/Table";
import { useNow } from "../parts/Time";
import { count, NOTHING, rounded, visible } from "../text/format";
import { ANY_HOST, certificateText, latency, nameOf, siteOf } from "./text";

const SERVICE: Column<RouteRow> = ["Service", (row) => <a href={pathTo("services", row.service_id)}>{row.service_name}</a>];

export function RouteTable({ rows, withService = true }: { rows?: RouteRow[]; withService?: boolean }) {
  const now = useNow();
  return (
    <Table
      rows={rows}
      keyOf={(row) => [row.service_id, row.route?.name].join("/")}
      empty="There are no routes. To add one, edit a service and enter HOST:PORT under Routes."
      guide="concepts/routing"
      columns={[
        [
          "Route",
          ({ route }) => (
            <Detailed detail={`port ${route?.port ?? 0}`}>
              <a href={pathTo("routes", route?.host ?? ANY_HOST)}>{visible(nameOf(route))}</a>
            </Detailed>
          ),
        ],
        ...(withService ? [SERVICE] : []),
        ["State", (row) => <Problem problem={row.problem} otherwise="served" />, "wide"],
        ["Tasks", (row) => count(row.serving_tasks), "extra number"],
        ["Certificate", (row) => certificateText(row.certificate, now), "extra"],
        ["Requests/s", (row) => rounded(row.traffic?.requests_per_second ?? 0), "number"],
        ["Errors/s", (row) => rounded(row.traffic?.errors_per_second ?? 0), "extra number"],
        ["p99", (row) => latency(row.traffic?.p99_seconds), "extra number"],
        ["Site", (row) => <SiteLink row={row} />, "buttons"],
      ]}
    />
  );
}

export function Problem({ problem, otherwise }: { problem?: string; otherwise: string }) {
  return (
    <Detailed detail={problem && visible(problem)}>
      {problem ? <State tone="bad">problem</State> : <State tone="good">{otherwise}</State>}
    </Detailed>
  );
}

const MAX_SITES = 3;

/** Links to the sites of some routes. */
export function Sites({ routes }: { routes: RouteRow[] }) {
  const sites = [...new Set(routes.flatMap((row) => siteOf(row) ?? []))];
  return (
    <span class="chips">
      {sites.slice(0, MAX_SITES).map((site) => (
        <a key={site} href={site} target="_blank" rel="noreferrer">
          {visible(site.replace(/\/$/, ""))}
        </a>
      ))}
      {sites.length > MAX_SITES && <small>and {count(sites.length - MAX_SITES)} more</small>}
      {sites.length === 0 && NOTHING}
    </span>
  );
}

function SiteLink({ row }: { row: RouteRow }) {
  const site = siteOf(row);
  return site ? (
    <a class="button" href={site} target="_blank" rel="noreferrer" aria-label={`Open ${site}`}>
      Open
    </a>
  ) : null;
}

/** The section of a service's page. A service without routes has none, and neither has a cluster whose leader lacks the method. */
export function ServiceRoutes({ serviceId }: { serviceId?: string }) {
  const { response, error } = useWatch("HttpRoutes/List", { service_id: serviceId });
  return response?.routes ? (
    <Card title="Routes">
      <ErrorNote error={error} />
      <RouteTable rows={response.routes} withService={false} />
    </Card>
  ) : null;
}

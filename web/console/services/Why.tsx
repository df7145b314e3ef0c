import type { Reason, ServiceRow, ServiceRow_State } from "@contracts";
import { useWatch } from "../api/watch";
import { pathTo } from "../frame/route";
import { Card, TextBlock } from "../parts/Layout";
import { Pending } from "../parts/State";
import { Table } from "../parts/Table";
import { clockTime } from "../parts/Time";
import { count } from "../text/format";
import { Fixes } from "./Fixes";

const TITLES: Partial<Record<ServiceRow_State, string>> = {
  FAILING: "Why it is failing",
  UNSTABLE: "Why it is crashing",
  STARTING: "In progress",
  UPDATING: "In progress",
};

export function Why({ service }: { service: ServiceRow }) {
  const { response, error } = useWatch("Why/WhyService", { service: service.id, with_output: true });
  const reasons = response?.service?.reasons ?? [];
  const filters = reasons.find((reason) => reason.filters)?.filters;
  return (
    <Card
      title={TITLES[service.state ?? "UNKNOWN"] ?? "Why it is pending"}
      actions={
        (service.state === "FAILING" || service.state === "UNSTABLE") && (
          <a class="button" href={pathTo("services", service.id, "logs")}>
            View logs
          </a>
        )
      }
    >
      {!response && <Pending error={error} />}
      {reasons.map((reason, index) => (
        <ReasonText key={index} reason={reason} />
      ))}
      <Fixes service={service} />
      {filters && (
        <Table
          rows={filters}
          keyOf={(filter) => filter.filter}
          empty=""
          columns={[
            ["Filter", (filter) => filter.filter],
            ["Nodes", (filter) => count(filter.nodes), "number"],
            ["Reason", (filter) => filter.summary, "wide"],
          ]}
        />
      )}
    </Card>
  );
}

const networkKinds = new Set<Reason["kind"]>(["NETWORK", "NODE_NETWORK", "ROUTE", "SITE_CERTIFICATE"]);

/** The problems with networks, routes and certificates of a service whose tasks are in their desired state. */
export function NetworkProblems({ service }: { service: ServiceRow }) {
  const { reasons = [] } = useWatch("Why/WhyService", { service: service.id }).response?.service ?? {};
  const problems = reasons.filter(({ kind }) => networkKinds.has(kind));
  if (problems.length === 0) return null;
  return (
    <Card title="Network problems">
      {problems.map((reason, index) => (
        <ReasonText key={index} reason={reason} />
      ))}
    </Card>
  );
}

export function ReasonText({ reason: { summary = "", mend, engine_message, next_try_at, output } }: { reason: Reason }) {
  return (
    <div class="reason">
      <p>{summary}</p>
      {engine_message && !summary.includes(engine_message) && <code>{engine_message}</code>}
      {output && <TextBlock text={output.join("\n")} />}
      {mend && <small>What to do: {mend}</small>}
      {next_try_at && <small>The next attempt is at {clockTime(new Date(next_try_at))}.</small>}
    </div>
  );
}

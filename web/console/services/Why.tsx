import type { Reason, ServiceRow, ServiceRow_State } from "@contracts";
import { Fragment } from "preact";
import { useWatch } from "../api/watch";
import { pathTo } from "../frame/route";
import { ALL_SECTIONS } from "../frame/sections";
import { Diff } from "../parts/Diff";
import { Card, TextBlock } from "../parts/Layout";
import { ErrorNote, type Tone } from "../parts/State";
import { Table } from "../parts/Table";
import { Ago, clockTime } from "../parts/Time";
import { STACK_LABEL } from "../stacks/names";
import { count } from "../text/format";
import { usePermissions } from "../users/permissions";
import { SECTION_FOR, TABS_FOR, withoutCommands } from "./advice";
import { Fixes } from "./Fixes";
import { toneOfService } from "./ServiceState";

const TITLES: Partial<Record<ServiceRow_State, string>> = {
  FAILING: "Why it is failing",
  UNSTABLE: "Why it is crashing",
  PAUSED: "Why its update is paused",
  STARTING: "In progress",
  UPDATING: "In progress",
};

const BRIEF_LINES = 4;
const BRIEF_CHANGES = 3;

export function Why({ service }: { service: ServiceRow }) {
  return (
    <Card title={TITLES[service.state ?? "UNKNOWN"] ?? "Why it is pending"} tone={toneOfService(service)}>
      <ServiceIncident service={service} />
    </Card>
  );
}

/** One sentence, the end of the log, the change before it, and the fixes. */
export function ServiceIncident({ service, isBrief }: { service: ServiceRow; isBrief?: boolean }) {
  const { response, error } = useWatch("Why/WhyService", { service: service.id, with_output: true });
  const { reasons = [], revision } = response?.service ?? {};
  const output = reasons.find((reason) => reason.output)?.output ?? [service.reason?.engine_message ?? ""];
  const evidence = output.slice(isBrief ? -BRIEF_LINES : 0).join("\n");
  const isBusy = toneOfService(service) === "busy";
  return (
    <div class="stack">
      <p class="headline">{service.headline ?? service.reason?.summary}</p>
      {isBusy && service.headline && <small>{service.reason?.summary}</small>}
      <ErrorNote error={error} />
      {evidence && <TextBlock text={evidence} />}
      {revision && (
        <div>
          <p>
            Last change: <a href={pathTo("services", service.id, "revisions")}>revision {revision.number}</a>
            {revision.author && (
              <>
                {" "}
                by <b>{revision.author}</b>
              </>
            )}
            , <Ago time={revision.created_at} />
          </p>
          <Diff changes={revision.changes} max={BRIEF_CHANGES} />
        </div>
      )}
      <Fixes service={service} isBrief={isBrief} />
      {service.reason && <Advice service={service} reason={service.reason} />}
      {!isBrief && reasons.length > 0 && <Details reasons={reasons} />}
    </div>
  );
}

function Advice({ service, reason: { kind = "NONE", mend } }: { service: ServiceRow; reason: Reason }) {
  const permissions = usePermissions();
  const section = ALL_SECTIONS.find(({ path, isFor }) => path === SECTION_FOR[kind] && isFor(permissions));
  const tabs = TABS_FOR[kind]?.filter(([, tab]) => tab !== "edit" || permissions.has("OPERATOR", service.labels));
  const stack = service.labels?.[STACK_LABEL];
  const text = withoutCommands(mend);
  return (
    <div class="advice">
      {text && <span>{text}</span>}
      {tabs?.map(([title, tab]) => (
        <a key={tab} href={pathTo("services", service.id, tab)}>
          {title}
        </a>
      ))}
      {stack && mend?.includes("volume restore") && <a href={pathTo("stacks", stack, "backups")}>Backups of the stack</a>}
      {section && <a href={pathTo(section.path)}>View {kind === "IMAGE" ? "registry logins" : section.title.toLowerCase()}</a>}
    </div>
  );
}

function Details({ reasons }: { reasons: Reason[] }) {
  const filters = reasons.find((reason) => reason.filters)?.filters;
  return (
    <details>
      <summary>Details</summary>
      <div class="stack">
        {reasons.map((reason, index) => (
          <ReasonText key={index} reason={reason} />
        ))}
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
      </div>
    </details>
  );
}

const networkKinds = new Set<Reason["kind"]>(["NETWORK", "NODE_NETWORK", "ROUTE", "SITE_CERTIFICATE"]);

/** What a service may have although its tasks are in their desired state: network problems, a rollback, and scaling decisions. */
export function ServiceNotes({ service }: { service: ServiceRow }) {
  const { reasons = [], notes = [] } = useWatch("Why/WhyService", { service: service.id }).response?.service ?? {};
  const card = (title: string, shown: Reason[], tone?: Tone) =>
    shown.length > 0 && (
      <Card title={title} tone={tone}>
        {shown.map((reason, index) => (
          <Fragment key={index}>
            <ReasonText reason={reason} />
            <Advice service={service} reason={reason} />
          </Fragment>
        ))}
      </Card>
    );
  return (
    <>
      {card(
        "Network problems",
        reasons.filter(({ kind }) => networkKinds.has(kind)),
        "warning",
      )}
      {card(
        "Rolled back",
        notes.filter(({ kind }) => kind === "ROLLING_BACK"),
        "warning",
      )}
      {card(
        "Autoscaling",
        notes.filter(({ kind }) => kind === "AUTOSCALING"),
      )}
    </>
  );
}

function ReasonText({ reason: { summary = "", engine_message, next_try_at } }: { reason: Reason }) {
  return (
    <div class="reason">
      <p>{summary}</p>
      {engine_message && !summary.includes(engine_message) && <code>{engine_message}</code>}
      {next_try_at && <small>The next attempt is at {clockTime(new Date(next_try_at))}.</small>}
    </div>
  );
}

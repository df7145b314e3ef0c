import type { SiteCertificateStatus } from "@contracts";
import { useWatch } from "../api/watch";
import { Card, Facts, Page } from "../parts/Layout";
import { ErrorNote, Pending, State } from "../parts/State";
import { Table } from "../parts/Table";
import { dateAndTime, useNow } from "../parts/Time";
import { visible } from "../text/format";
import { Problem, RouteTable } from "./RouteTable";
import { ANY_HOST, certificateText } from "./text";

/** How the requests for a host are served, or why they are not. */
export function HostPage({ host }: { host: string }) {
  const { response, error } = useWatch("HttpRoutes/Explain", { host: host === ANY_HOST ? "" : host });
  if (!response)
    return (
      <Page title="Host">
        <Pending error={error} />
      </Page>
    );

  const certificate = response.routes?.find((row) => row.certificate)?.certificate;
  return (
    <Page title={host} state={response.healthy ? <State tone="good">healthy</State> : <State tone="bad">needs attention</State>}>
      <ErrorNote error={error} />
      <Card title="Summary">
        {[response.summary ?? "", ...(response.problems ?? [])].map((text, index) => (
          <div class="reason" key={index}>
            <p>{visible(text)}</p>
          </div>
        ))}
      </Card>
      <Card title="Routes">
        <RouteTable rows={response.routes} />
      </Card>
      {certificate && <Certificate status={certificate} />}
      <Card title="Tasks">
        <Table
          rows={response.tasks}
          keyOf={(task) => task.id}
          empty="There are no tasks."
          columns={[
            ["Task", (task) => task.name],
            ["Node", (task) => task.hostname],
            [
              "State",
              (task) => (task.serving || task.problem ? <Problem problem={task.problem} otherwise="serving" /> : "not serving"),
              "wide",
            ],
          ]}
        />
      </Card>
      <Card title="Routers">
        <Table
          rows={response.routers}
          keyOf={(router) => router.node_id}
          empty="There are no routers."
          columns={[
            ["Node", (router) => router.hostname],
            ["HTTP", (router) => router.http_address, "extra"],
            ["HTTPS", (router) => router.https_address, "extra"],
            ["State", (router) => <Problem problem={router.problem} otherwise="connected" />, "wide"],
          ]}
        />
      </Card>
    </Page>
  );
}

function Certificate({ status }: { status: SiteCertificateStatus }) {
  return (
    <Facts
      of={{
        Certificate: certificateText(status, useNow()),
        Issuer: visible(status.issuer ?? ""),
        Serial: status.serial,
        "Next order": status.next_order_at && dateAndTime(new Date(status.next_order_at)),
        Progress: visible(status.progress ?? ""),
      }}
    />
  );
}

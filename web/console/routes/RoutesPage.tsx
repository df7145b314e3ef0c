import { useWatch } from "../api/watch";
import { Command } from "../parts/Command";
import { Card, Page } from "../parts/Layout";
import { ErrorNote, Pending, State } from "../parts/State";
import { counted } from "../text/format";
import { AcmeSettings } from "./AcmeSettings";
import { RouteTable } from "./RouteTable";

export function RoutesPage() {
  const { response, error } = useWatch("HttpRoutes/List", {});
  return (
    <Page
      title="Routes"
      state={response?.routes && <State tone={response.routers ? "good" : "bad"}>{counted(response.routers, "router")}</State>}
    >
      <Card title="All routes">
        {response ? <ErrorNote error={error} /> : <Pending error={error} />}
        {response && <RouteTable rows={response.routes} />}
      </Card>
      <AcmeSettings />
      <Command line="swarmctl route ls" />
    </Page>
  );
}

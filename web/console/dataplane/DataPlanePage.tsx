import type { BackendStats_State, NodeDataPlane, ServiceStats } from "@contracts";
import { Search } from "../parts/Form";
import { Card, Chips, Facts, Page } from "../parts/Layout";
import { Pager, useList } from "../parts/List";
import { ErrorNote, Pending, State, type Tone } from "../parts/State";
import { Detailed, Table } from "../parts/Table";
import { Ago } from "../parts/Time";
import { bytes, count, counted, measured, words } from "../text/format";

const PLANES_ON_A_PAGE = 5;
const TONES: Record<BackendStats_State, Tone> = { UP: "good", DRAINING: "idle", DOWN: "bad", CHECKING: "busy" };

const packetRate = (rate?: number) => measured(rate, (value) => `${count(Math.round(value))} packets/s`);
const endpoint = ({ address = "", port }: { address?: string; port?: number }) =>
  port ? `${address.includes(":") ? `[${address}]` : address}:${port}` : address;

export function DataPlanePage() {
  const list = useList("Usage/DataPlanes", {}, PLANES_ON_A_PAGE);
  const empty = list.search ? "Nothing matches the search." : "No node runs the load balancer. Start it with swarmd dataplane.";
  return (
    <Page title="Data plane" actions={<Search label="Search for a node or a virtual service" value={list.search} onChange={list.find} />}>
      {list.response ? (
        (list.response.data_planes?.map((plane) => <Plane key={plane.node_id} {...plane} />) ?? <p class="card empty">{empty}</p>)
      ) : (
        <Pending error={list.error} />
      )}
      <Pager list={list} />
    </Page>
  );
}

function Plane({ node_name = "", reported_at, summary = {} }: NodeDataPlane) {
  const { stats = {}, omitted_services, omitted_backends } = summary;
  return (
    <Card
      title={node_name}
      actions={
        <small>
          reported <Ago time={reported_at} />
        </small>
      }
    >
      <ErrorNote error={summary.error} />
      {stats.workers?.map(({ number = 0, stopped }) => (
        <ErrorNote key={number} error={stopped && `Worker ${number} has stopped: ${stopped}`} />
      ))}
      <Facts
        of={{
          Received: packetRate(summary.receive_rate),
          Sent: packetRate(summary.transmit_rate),
          Dropped: packetRate(summary.drop_rate),
          Ports: <Chips of={stats.ports?.map(({ name = "", driver = "" }) => `${name} (${driver})`)} />,
          "Drops since startup": <Chips of={stats.drops?.map(({ reason = "", packets }) => `${reason}: ${count(packets)}`)} />,
        }}
      />
      {stats.services?.map((service) => (
        <VirtualService key={service.name} service={service} />
      ))}
      {(omitted_services ?? omitted_backends) && (
        <small>
          The report omits {counted(omitted_services, "service")} and {counted(omitted_backends, "backend")}.
        </small>
      )}
    </Card>
  );
}

function VirtualService({ service }: { service: ServiceStats }) {
  return (
    <>
      <div class="heading">
        <h3>{service.name}</h3>
        <small>
          {endpoint(service)}/{words(service.protocol ?? "TCP")}, about {counted(service.clients, "client")}
        </small>
      </div>
      <Table
        rows={service.backends}
        keyOf={endpoint}
        empty="There are no backends."
        columns={[
          ["Backend", endpoint],
          [
            "State",
            ({ state = "UP", why }) => (
              <Detailed detail={why}>
                <State tone={TONES[state]}>{words(state)}</State>
              </Detailed>
            ),
            "wide",
          ],
          ["Weight", (backend) => count(backend.weight), "extra number"],
          ["Flows", (backend) => count(backend.flows), "number"],
          ["Packets", (backend) => count(backend.packets), "extra number"],
          ["Data", (backend) => bytes(backend.bytes), "extra number"],
        ]}
      />
    </>
  );
}

import type { ComponentChildren } from "preact";
import { ClusterPage } from "../cluster/ClusterPage";
import { CoordinationPage } from "../coordination/CoordinationPage";
import { DataPlanePage } from "../dataplane/DataPlanePage";
import { EditServicePage, NewServicePage } from "../editor/EditorPages";
import { NetworkPage } from "../networks/NetworkPage";
import { NetworksPage } from "../networks/NetworksPage";
import { ManagersPage } from "../nodes/ManagersPage";
import { NodePage } from "../nodes/NodePage";
import { NodesPage } from "../nodes/NodesPage";
import { AccountPage } from "../users/AccountPage";
import { AuditPage } from "../users/AuditPage";
import { UsersPage } from "../users/UsersPage";
import type { Rights } from "../users/permissions";
import { HostPage } from "../routes/HostPage";
import { RoutesPage } from "../routes/RoutesPage";
import { ConfigPage } from "../secrets/ConfigPage";
import { StoredFilesPage } from "../secrets/StoredFilesPage";
import { ServicePage } from "../services/ServicePage";
import { ServicesPage } from "../services/ServicesPage";
import { DeployPage } from "../stacks/DeployPage";
import { DEPLOY_PATH } from "../stacks/names";
import { StackPage } from "../stacks/StackPage";
import { StacksPage } from "../stacks/StacksPage";
import { StreamsPage } from "../streams/StreamsPage";
import { TopicPage } from "../streams/TopicPage";

interface Section {
  path: string;
  title: string;
  isFor: (rights: Rights) => boolean;
  /** Gets the rest of the address. */
  page: (...rest: (string | undefined)[]) => ComponentChildren;
}

const viewers = (rights: Rights) => rights.hasAnywhere("VIEWER");
const clusterViewers = (rights: Rights) => rights.has("VIEWER");

function servicePage(id?: string, tab?: string, taskId?: string) {
  if (!id) return <ServicesPage />;
  if (id === "new") return <NewServicePage />;
  return tab === "edit" ? <EditServicePage id={id} /> : <ServicePage id={id} tab={tab} taskId={taskId} />;
}

function stackPage(name?: string, nameToDeploy?: string) {
  if (!name) return <StacksPage />;
  return name === DEPLOY_PATH ? <DeployPage key={nameToDeploy} name={nameToDeploy} /> : <StackPage name={name} />;
}

/** The sections, in the groups of the menu. */
export const SECTIONS: Section[][] = [
  [
    { path: "", title: "Cluster", isFor: viewers, page: () => <ClusterPage /> },
    { path: "services", title: "Services", isFor: viewers, page: servicePage },
    { path: "stacks", title: "Stacks", isFor: viewers, page: stackPage },
    { path: "nodes", title: "Nodes", isFor: clusterViewers, page: (id) => (id ? <NodePage id={id} /> : <NodesPage />) },
    { path: "managers", title: "Managers", isFor: clusterViewers, page: () => <ManagersPage /> },
  ],
  [
    { path: "secrets", title: "Secrets", isFor: viewers, page: () => <StoredFilesPage noun="secret" /> },
    {
      path: "configs",
      title: "Configs",
      isFor: viewers,
      page: (id) => (id ? <ConfigPage id={id} /> : <StoredFilesPage noun="config" />),
    },
    { path: "networks", title: "Networks", isFor: viewers, page: (id) => (id ? <NetworkPage id={id} /> : <NetworksPage />) },
    { path: "routes", title: "Routes", isFor: viewers, page: (host) => (host ? <HostPage key={host} host={host} /> : <RoutesPage />) },
  ],
  [
    {
      path: "streams",
      title: "Streams",
      isFor: clusterViewers,
      page: (topic) => (topic ? <TopicPage name={topic} /> : <StreamsPage />),
    },
    { path: "coordination", title: "Coordination", isFor: clusterViewers, page: (path) => <CoordinationPage path={path || "/"} /> },
    { path: "dataplane", title: "Data plane", isFor: clusterViewers, page: () => <DataPlanePage /> },
  ],
  [
    { path: "users", title: "Users", isFor: (rights) => rights.hasAnywhere("ADMINISTRATOR"), page: () => <UsersPage /> },
    { path: "audit", title: "Audit log", isFor: (rights) => rights.has("ADMINISTRATOR"), page: () => <AuditPage /> },
    { path: "account", title: "Account", isFor: () => true, page: () => <AccountPage /> },
  ],
];

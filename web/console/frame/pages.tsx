import type { ComponentChildren } from "preact";
import { AlertsPage } from "../alerts/AlertsPage";
import { CatalogPage } from "../catalog/CatalogPage";
import { PackagePage } from "../catalog/PackagePage";
import { CoordinationPage } from "../coordination/CoordinationPage";
import { DataPlanePage } from "../dataplane/DataPlanePage";
import { EditServicePage, NewServicePage } from "../editor/EditorPages";
import { GuidesPage } from "../guides/GuidesPage";
import { ImagesPage } from "../images/ImagesPage";
import { NetworkPage } from "../networks/NetworkPage";
import { NetworksPage } from "../networks/NetworksPage";
import { ManagersPage } from "../nodes/ManagersPage";
import { NodePage } from "../nodes/NodePage";
import { NodesPage } from "../nodes/NodesPage";
import { HostPage } from "../routes/HostPage";
import { RoutesPage } from "../routes/RoutesPage";
import { ConfigPage } from "../secrets/ConfigPage";
import { StoredFilesPage } from "../secrets/StoredFilesPage";
import { ServicePage } from "../services/ServicePage";
import { ServicesPage } from "../services/ServicesPage";
import { FrameworkPage, FrameworksPage } from "../shares/FrameworksPage";
import { SharesPage } from "../shares/SharesPage";
import { DeployPage } from "../stacks/DeployPage";
import { DEPLOY_PATH } from "../stacks/names";
import { StackPage } from "../stacks/StackPage";
import { StacksPage } from "../stacks/StacksPage";
import { PipelinesPage } from "../streams/PipelinesPage";
import { StreamsPage } from "../streams/StreamsPage";
import { TopicPage } from "../streams/TopicPage";
import { AccountPage } from "../users/AccountPage";
import { AuditPage } from "../users/AuditPage";
import { TokensPage } from "../users/TokensPage";
import { UsersPage } from "../users/UsersPage";
import { VolumesPage } from "../volumes/VolumesPage";

export { SearchDialog } from "../search/SearchDialog";

function servicePage(id?: string, tab?: string, taskId?: string) {
  if (!id) return <ServicesPage />;
  if (id === "new") return <NewServicePage />;
  return tab === "edit" ? <EditServicePage id={id} /> : <ServicePage id={id} tab={tab} taskId={taskId} />;
}

function stackPage(name?: string, nameOrTab?: string) {
  if (!name) return <StacksPage />;
  return name === DEPLOY_PATH ? <DeployPage key={nameOrTab} name={nameOrTab} /> : <StackPage name={name} tab={nameOrTab} />;
}

/** The page of each section but the first. It gets the rest of the address. */
export const PAGES: Record<string, (...rest: (string | undefined)[]) => ComponentChildren> = {
  alerts: () => <AlertsPage />,
  services: servicePage,
  stacks: stackPage,
  catalog: (name, stack) => (name ? <PackagePage key={[name, stack].join()} name={name} stack={stack} /> : <CatalogPage />),
  images: () => <ImagesPage />,
  pipelines: () => <PipelinesPage />,
  frameworks: (id, taskId) => (id ? <FrameworkPage id={id} taskId={taskId} /> : <FrameworksPage />),
  nodes: (id) => (id ? <NodePage id={id} /> : <NodesPage />),
  managers: () => <ManagersPage />,
  shares: () => <SharesPage />,
  volumes: () => <VolumesPage />,
  secrets: () => <StoredFilesPage noun="secret" />,
  configs: (id) => (id ? <ConfigPage id={id} /> : <StoredFilesPage noun="config" />),
  networks: (id) => (id ? <NetworkPage id={id} /> : <NetworksPage />),
  routes: (host) => (host ? <HostPage key={host} host={host} /> : <RoutesPage />),
  streams: (topic) => (topic ? <TopicPage name={topic} /> : <StreamsPage />),
  coordination: (path) => <CoordinationPage path={path || "/"} />,
  dataplane: () => <DataPlanePage />,
  users: () => <UsersPage />,
  tokens: () => <TokensPage />,
  audit: () => <AuditPage />,
  account: () => <AccountPage />,
  guides: (part, name, anchor) => <GuidesPage guide={part && name && `${part}/${name}`} anchor={anchor} />,
};

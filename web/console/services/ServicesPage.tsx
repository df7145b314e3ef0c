import type { ServiceRow } from "@contracts";
import { useWatch } from "../api/watch";
import { ServiceLink } from "../frame/Links";
import { useQuery } from "../frame/query";
import { pathTo } from "../frame/route";
import { Command } from "../parts/Command";
import { Choice } from "../parts/Form";
import { Chips, Page } from "../parts/Layout";
import { List, useList } from "../parts/List";
import { type Column, Detailed } from "../parts/Table";
import { Ago } from "../parts/Time";
import { Sites } from "../routes/RouteTable";
import { STACK_LABEL } from "../stacks/names";
import { count } from "../text/format";
import { pairsOf } from "../text/pairs";
import { useUsageColumns } from "../usage/current";
import { usePermissions } from "../users/permissions";
import { useSelection } from "./selection";
import { Ports, ServiceState, taskCount } from "./ServiceState";

const TECHNICAL_LABELS = /^(com\.docker\.|traefik\.|skep\.(?!role=))/;

export const SERVICE_COLUMNS: Column<ServiceRow>[] = [
  [
    "Name",
    (service) => (
      <Detailed detail={service.image}>
        <ServiceLink {...service} />
      </Detailed>
    ),
    undefined,
    "name",
  ],
  [
    "State",
    (service) => (
      <Detailed detail={service.headline ?? service.reason?.summary}>
        <ServiceState service={service} />
      </Detailed>
    ),
    "wide",
    "state",
  ],
  ["Tasks", taskCount, "number", "tasks"],
];

export function ServicesPage() {
  return (
    <Page title="Services" actions={<NewServiceButton />}>
      <ServiceList title="All services" />
      <Command line="swarmctl service ls" />
    </Page>
  );
}

export function NewServiceButton({ isSecondary }: { isSecondary?: boolean }) {
  return usePermissions().hasAnywhere("OPERATOR") ? (
    <a class={isSecondary ? "button" : "button primary"} href={pathTo("services", "new")}>
      New service
    </a>
  ) : null;
}

export function ServiceList({ title }: { title: string }) {
  const [shown, setShown] = useQuery("show");
  const [group, setGroup] = useQuery("group");
  const list = useList("Lists/Services", { only_troubled: shown === "troubled", by_stack: group === "stack" || undefined });
  const selection = useSelection(list.response?.rows);
  const usage = useUsageColumns("SERVICE", list.response?.rows);
  const routes = useWatch("HttpRoutes/List", {}).response?.routes ?? [];
  return (
    <List
      title={title}
      list={list}
      groupOf={group === "stack" ? (service) => service.labels?.[STACK_LABEL] ?? "No stack" : undefined}
      actions={
        <>
          {selection.actions}
          <Choice
            label="Services to show"
            value={shown}
            options={[
              ["", "Any state"],
              ["troubled", "Not converged"],
            ]}
            onChange={setShown}
          />
          <Choice
            label="Grouping"
            value={group}
            options={[
              ["", "Ungrouped"],
              ["stack", "By stack"],
            ]}
            onChange={setGroup}
          />
        </>
      }
      rows={list.response?.rows}
      keyOf={(service) => service.id}
      empty={
        shown ? "All services have converged." : "There are no services yet. A service keeps containers or processes running on the nodes."
      }
      guide={shown ? undefined : "concepts/services"}
      columns={[
        ...selection.columns,
        ...SERVICE_COLUMNS,
        ["Failures", (service) => count(service.failures), "extra number", "failures"],
        ...usage,
        ["URLs", ({ id }) => <Sites routes={routes.filter((route) => route.service_id === id)} />, "extra"],
        ["Ports", (service) => <Ports service={service} />, "extra"],
        ["Labels", (service) => <Chips of={pairsOf(service.labels).filter((pair) => !TECHNICAL_LABELS.test(pair))} />, "extra"],
        ["Modified", (service) => <Ago time={service.updated_at} />, "extra", "updated"],
      ]}
    />
  );
}

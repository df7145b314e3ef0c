import type { Service, ServiceRow, ServiceSpec } from "@contracts";
import type { ComponentChildren } from "preact";
import { useWatch } from "../api/watch";
import { GUI_LABEL } from "../editor/spec";
import { writeSpecFile } from "../editor/specFile";
import { FileBrowser } from "../files/FileBrowser";
import { StackLink } from "../frame/Links";
import { pathTo } from "../frame/route";
import { Logs } from "../logs/Logs";
import { CopyButton } from "../parts/Command";
import { Card, Chips, Facts, Page, TextBlock } from "../parts/Layout";
import { Pending } from "../parts/State";
import { Ago } from "../parts/Time";
import { ServiceRoutes } from "../routes/RouteTable";
import { STACK_LABEL } from "../stacks/names";
import { Screen } from "../tasks/Screen";
import { Shell } from "../tasks/Shell";
import { TaskChoice } from "../tasks/TaskChoice";
import { TaskList } from "../tasks/TaskList";
import { pairsOf } from "../text/pairs";
import { ChangesAndUse } from "../usage/ChangesAndUse";
import { type Permission, usePermissions } from "../users/permissions";
import { Revisions } from "./Revisions";
import { Rollout } from "./Rollout";
import { Runs } from "./Runs";
import { ServiceActions } from "./ServiceActions";
import { Ports, ServiceState, taskCount } from "./ServiceState";
import { settingsOf } from "./Settings";
import { ServiceNotes, Why } from "./Why";

interface Shown {
  service: ServiceRow;
  stored: Service;
  spec: ServiceSpec;
  taskId?: string;
}

const TABS: { title: string; permission: Permission; View: (shown: Shown) => ComponentChildren }[] = [
  { title: "Overview", permission: "VIEWER", View: Overview },
  { title: "Logs", permission: "VIEWER", View: Logs },
  { title: "Revisions", permission: "VIEWER", View: Revisions },
  { title: "Shell", permission: "shell", View: (shown) => <TaskChoice title="Shell" View={Shell} {...shown} /> },
  { title: "Files", permission: "shell", View: (shown) => <TaskChoice title="Files" View={FileBrowser} {...shown} /> },
  { title: "GUI", permission: "screens", View: (shown) => <TaskChoice title="GUI" View={Screen} {...shown} /> },
  { title: "Spec", permission: "VIEWER", View: Spec },
];

export function ServicePage({ id, tab = "overview", taskId }: { id: string; tab?: string; taskId?: string }) {
  const permissions = usePermissions();
  const rows = useWatch("Lists/Services", { service_id: id });
  const whole = useWatch("Control/GetService", { service_id: id });
  const service = rows.response?.rows?.[0];
  const stored = whole.response?.service;
  if (!service || !stored?.spec)
    return (
      <Page title="Service">
        <Pending error={whole.error ?? rows.error} />
      </Page>
    );

  const tabs = TABS.filter(
    ({ title, permission }) => permissions.has(permission, service.labels) && (title !== "GUI" || service.labels?.[GUI_LABEL]),
  );
  const Current = tabs.find(({ title }) => title.toLowerCase() === tab)?.View ?? Overview;
  return (
    <Page
      title={service.name ?? id}
      state={<ServiceState service={service} />}
      actions={permissions.has("OPERATOR", service.labels) && <ServiceActions service={stored} isScheduled={!!service.schedule} />}
    >
      <nav class="tabs" aria-label="Service">
        {tabs.map(({ title, View }) => (
          <a key={title} href={pathTo("services", id, title.toLowerCase())} aria-current={View === Current ? "page" : undefined}>
            {title}
          </a>
        ))}
      </nav>
      <Current key={taskId} service={service} stored={stored} spec={stored.spec} taskId={taskId} />
    </Page>
  );
}

function Overview({ service, stored, spec }: Shown) {
  const isUpdating = stored.update_status?.state?.endsWith("COMPLETED") === false;
  const stack = service.labels?.[STACK_LABEL];
  return (
    <>
      {service.reason && <Why service={service} />}
      {isUpdating && <Rollout service={service} stored={stored} />}
      <ServiceNotes service={service} />
      <Facts
        of={{
          Tasks: taskCount(service),
          Mode: service.mode,
          ...(stack && { Stack: <StackLink name={stack} /> }),
          [spec.task?.generic ? "Command" : "Image"]: service.image,
          Ports: <Ports service={service} />,
          ...settingsOf(spec),
          Labels: <Chips of={pairsOf(service.labels)} />,
          Created: <Ago time={service.created_at} />,
        }}
      />
      {service.schedule && <Runs schedule={service.schedule} />}
      <ServiceRoutes serviceId={service.id} />
      <TaskList service={service} />
      <ChangesAndUse serviceId={service.id} />
    </>
  );
}

function Spec({ spec }: Shown) {
  const text = writeSpecFile(spec);
  return (
    <Card title="Spec" actions={<CopyButton text={text} />}>
      <TextBlock text={text} />
    </Card>
  );
}

import type { DeploymentStep, ServiceRow, StackDependency } from "@contracts";
import { ServiceLink } from "../frame/Links";
import { Card } from "../parts/Layout";
import { State } from "../parts/State";
import { toneOfService } from "../services/ServiceState";
import { words } from "../text/format";
import { startOrder } from "./startOrder";

/** The order in which the services of the latest deployment start, with their present state. */
export function Dependencies({ stack, steps, services }: { stack: string; steps?: DeploymentStep[]; services: ServiceRow[] }) {
  const groups = startOrder(steps);
  if (groups.length < 2) return null;
  const rows = new Map(services.map((row) => [row.name, row]));
  const short = (name = "") => (name.startsWith(`${stack}_`) ? name.slice(stack.length + 1) : name);
  const need = ({ service, condition = "STARTED", optional }: StackDependency) =>
    `${short(service)} ${words(condition)}${optional ? " (optional)" : ""}`;
  return (
    <Card title="Dependencies">
      <ol class="dependencies">
        {groups.map((group, index) => (
          <li key={index}>
            <div class="stack">
              {group.map(({ service, depends_on: needs }) => {
                const row = rows.get(service);
                return (
                  <div key={service} class="tile">
                    <State tone={row ? toneOfService(row) : "idle"}>
                      <ServiceLink id={row?.id} name={short(service)} />
                    </State>
                    {needs && <small>needs {needs.map(need).join(", ")}</small>}
                  </div>
                );
              })}
            </div>
          </li>
        ))}
      </ol>
    </Card>
  );
}

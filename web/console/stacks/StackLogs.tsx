import type { ServiceRow } from "@contracts";
import { useWatch } from "../api/watch";
import { useQuery } from "../frame/query";
import { LogView } from "../logs/Logs";
import { Command, swarmctl } from "../parts/Command";
import { Choice } from "../parts/Form";
import { numberOf } from "../text/format";

const MAX_NAMED_TASKS = 200;

/** The logs of all services of a stack, with those that were removed, or of one. */
export function StackLogs({ name, services }: { name: string; services: ServiceRow[] }) {
  const [chosen, choose] = useQuery("service");
  const one = services.filter((service) => service.name === chosen);
  const shown = one.length > 0 ? one : services;
  const tasks = useWatch("Lists/Tasks", { stack: name, limit: MAX_NAMED_TASKS }).response?.rows ?? [];
  const options = services.map((service): [string, string] => [service.name ?? "", service.name ?? ""]);
  return (
    <>
      <LogView
        name={name}
        selector={{ service_ids: shown.map(({ id = "" }) => id) }}
        removedOfStack={one.length > 0 ? undefined : name}
        tasks={tasks}
        followed={shown.reduce((sum, service) => sum + Math.max(1, numberOf(service.wanted_tasks)), 0)}
      >
        <Choice label="Service" value={chosen} options={[["", "All services"], ...options]} onChange={choose} />
      </LogView>
      <Command line={swarmctl("stack", "logs", "--follow", name)} />
    </>
  );
}

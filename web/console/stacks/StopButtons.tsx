import type { ServiceRow } from "@contracts";
import { call } from "../api/client";
import { ask } from "../frame/Dialog";
import { swarmctl } from "../parts/Command";
import { Check } from "../parts/Form";
import { isStopped } from "./names";

export function StopButtons({ name, services }: { name: string; services: ServiceRow[] }) {
  const canStop = services.some((service) => !isStopped(service) && (service.state !== "COMPLETE" || service.schedule));
  return (
    <>
      {services.some(isStopped) && <button onClick={() => start(name)}>Start</button>}
      {canStop && <button onClick={() => stop(name)}>Stop</button>}
    </>
  );
}

function stop(name: string) {
  let warnings: string[] = [];
  ask({
    title: `Stop the stack ${name}?`,
    body: (
      <>
        <p>Its tasks and schedules stop. Services, settings and volumes stay.</p>
        <Check label="Also if data outside its volumes is deleted with the tasks" name="force" />
      </>
    ),
    command: swarmctl("stack", "stop", name),
    submit: "Stop",
    isDangerous: true,
    async run(entries) {
      warnings = (await call("Stacks/Stop", { name, force: entries.has("force") })).warnings ?? [];
    },
    done: () => [`Stopping ${name}.`, ...warnings].join(" "),
  });
}

function start(name: string) {
  ask({
    title: `Start the stack ${name}?`,
    body: <p>Its services start in the order of their dependencies. Jobs do not run again.</p>,
    command: swarmctl("stack", "start", name),
    submit: "Start",
    run: () => call("Stacks/Start", { name }),
    done: `Starting ${name}.`,
  });
}

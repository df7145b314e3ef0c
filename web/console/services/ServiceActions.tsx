import type { Service } from "@contracts";
import { call } from "../api/client";
import { changesBetween } from "../editor/spec";
import { ask, askToRemove } from "../frame/Dialog";
import { goTo, pathTo } from "../frame/route";
import { swarmctl } from "../parts/Command";
import { Diff } from "../parts/Diff";
import { changeService, restartService } from "./change";
import { ScaleField } from "./ScaleField";

const nameOf = (service: Service) => service.spec?.annotations?.name ?? "";

export function ServiceActions({ service, isScheduled }: { service: Service; isScheduled: boolean }) {
  return (
    <>
      <a class="button" href={pathTo("services", service.id, "edit")}>
        Edit
      </a>
      {service.spec?.replicated && <button onClick={() => scale(service)}>Scale</button>}
      {isScheduled ? <button onClick={() => runNow(service)}>Run now</button> : <button onClick={() => restart(service)}>Restart</button>}
      {service.previous_spec && <button onClick={() => rollBack(service)}>Roll back</button>}
      <button class="destructive" onClick={() => remove(service)}>
        Remove
      </button>
    </>
  );
}

const scale = (service: Service) =>
  ask({
    title: `Scale ${nameOf(service)}`,
    body: <ScaleField service={service} />,
    submit: "Scale",
    run: (entries) => changeService(service.id, (spec) => ({ ...spec, replicated: { replicas: entries.text("replicas") } })),
    done: `Scaled ${nameOf(service)}.`,
  });

const runNow = (service: Service) =>
  ask({
    title: `Run ${nameOf(service)} now?`,
    body: <p>Its schedule does not change.</p>,
    command: swarmctl("service", "run", nameOf(service)),
    submit: "Run",
    run: async () => {
      await call("Jobs/Run", { service_id: service.id });
    },
    done: "Run started.",
  });

const restart = (service: Service) =>
  ask({
    title: `Restart ${nameOf(service)}?`,
    body: <p>All of its tasks are replaced in a rolling update.</p>,
    command: swarmctl("service", "update", nameOf(service), "--force"),
    submit: "Restart",
    run: () => restartService(service.id),
    done: "Restart started.",
  });

export const rollBack = (service: Service): void =>
  ask({
    title: `Roll back ${nameOf(service)}?`,
    body: (
      <>
        <p>
          It returns to the spec before its last change. Older ones are among its{" "}
          <a href={pathTo("services", service.id, "revisions")}>revisions</a>.
        </p>
        <Diff changes={changesBetween(service.spec, service.previous_spec)} />
      </>
    ),
    command: swarmctl("service", "rollback", nameOf(service)),
    submit: "Roll back",
    run: () => changeService(service.id, (spec) => spec, "PREVIOUS"),
    done: "Rollback started.",
  });

const remove = (service: Service) =>
  askToRemove("service", nameOf(service), "Its tasks stop, and its spec and logs are lost.", async () => {
    await call("Control/RemoveService", { service_id: service.id });
    goTo("services");
  });

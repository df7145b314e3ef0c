import type { Fix, ServiceRow } from "@contracts";
import { Fragment } from "preact";
import { call } from "../api/client";
import { useWatch } from "../api/watch";
import { ask } from "../frame/Dialog";
import { askToLabel } from "../nodes/change";
import { Diff } from "../parts/Diff";
import { State } from "../parts/State";
import { counted, numberOf } from "../text/format";
import { usePermissions } from "../users/permissions";

const BRIEF_FIXES = 2;

/** Shows what a fix changes, and applies it after a confirmation. Its request fails if the object has changed meanwhile. */
export function previewFix(fix: Fix): void {
  const replaced = numberOf(fix.replaced_tasks);
  ask({
    title: `${fix.title ?? ""}?`,
    body: (
      <>
        <p>{fix.effect}</p>
        <Diff changes={fix.changes} />
        {replaced > 0 && <State tone="warning">It replaces {counted(replaced, "running task")}.</State>}
      </>
    ),
    command: fix.command,
    submit: "Apply",
    run: () => (fix.update_node ? call("Control/UpdateNode", fix.update_node) : call("Control/UpdateService", fix.update_service ?? {})),
    done: `Done: ${fix.title ?? ""}`,
  });
}

const dropped = (fix: Fix) => fix.changes?.find(({ field }) => field === "task.placement.constraints");

// The node label that a fix would stop requiring.
function labelOf(fix: Fix): string | undefined {
  const { from = "", to = "" } = dropped(fix) ?? {};
  const constraint = from.split(", ").find((one) => !to.split(", ").includes(one));
  return /^node\.labels\.(.+?)\s*==\s*(.+)$/
    .exec(constraint ?? "")
    ?.slice(1)
    .join("=");
}

/** A button for each change that would unblock the service. Dropping a constraint is never the recommended one. */
export function Fixes({ service, isBrief }: { service: ServiceRow; isBrief?: boolean }) {
  const permissions = usePermissions();
  const { response } = useWatch(
    "Why/Fixes",
    service.state !== "STARTING" && permissions.has("OPERATOR", service.labels) && { service_id: service.id },
  );
  const fixes = response?.fixes?.filter((fix) => fix.update_service ?? permissions.has("OPERATOR")) ?? [];
  const label = permissions.has("ADMINISTRATOR") && fixes.map(labelOf).find(Boolean);
  return (
    <div class="fixes">
      {label && (
        <>
          <button class="primary" onClick={() => askToLabel(label)}>
            Label a node {label}
          </button>
          <small>That node then meets the constraint.</small>
        </>
      )}
      {fixes.slice(0, isBrief ? BRIEF_FIXES : undefined).map((fix, index) => (
        <Fragment key={fix.title}>
          <button class={index === 0 && !label && !dropped(fix) ? "primary" : ""} onClick={() => previewFix(fix)}>
            {fix.title}
          </button>
          <small>{fix.effect}</small>
        </Fragment>
      ))}
    </div>
  );
}

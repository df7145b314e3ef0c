import type { Fix, ServiceRow } from "@contracts";
import { Fragment } from "preact";
import { call } from "../api/client";
import { useWatch } from "../api/watch";
import { announce } from "../frame/Announcement";
import { useAction } from "../parts/action";
import { ErrorNote } from "../parts/State";
import { useRights } from "../users/permissions";

const BRIEF_FIXES = 2;

async function apply(fix: Fix): Promise<void> {
  if (fix.update_service) await call("Control/UpdateService", fix.update_service);
  if (fix.update_node) await call("Control/UpdateNode", fix.update_node);
  announce(`Done: ${fix.title ?? ""}`);
}

/** A button for each change that would unblock the service. */
export function Fixes({ service, isBrief }: { service: ServiceRow; isBrief?: boolean }) {
  const rights = useRights();
  const action = useAction();
  const { response } = useWatch(
    "Why/Fixes",
    service.state !== "STARTING" && rights.has("OPERATOR", service.labels) && { service_id: service.id },
  );
  const fixes = response?.fixes?.filter((fix) => fix.update_service ?? rights.has("OPERATOR")) ?? [];
  return (
    <div class="fixes">
      {fixes.slice(0, isBrief ? BRIEF_FIXES : undefined).map((fix, index) => (
        <Fragment key={fix.title}>
          <button class={index === 0 ? "primary" : ""} aria-disabled={action.isBusy} onClick={() => action.run(() => apply(fix))}>
            {fix.title}
          </button>
          <small>
            {fix.effect}
            {!isBrief && <code>{fix.command}</code>}
          </small>
        </Fragment>
      ))}
      <ErrorNote error={action.error} />
    </div>
  );
}

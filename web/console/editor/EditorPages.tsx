import type { ServiceSpec } from "@contracts";
import { useRef } from "preact/hooks";
import { call } from "../api/client";
import { fail } from "../api/errors";
import { useWatch } from "../api/watch";
import { announce } from "../frame/Announcement";
import { goTo, pathTo } from "../frame/route";
import { Page } from "../parts/Layout";
import { Pending, State } from "../parts/State";
import { changeService } from "../services/change";
import { type Pinned, pinImage } from "../services/pin";
import { DEPLOY_PATH, STACK_LABEL } from "../stacks/names";
import { labelsOf } from "../text/pairs";
import { usePermissions } from "../users/permissions";
import { Editor, serviceDrafts } from "./Editor";
import { AUTOSCALE_LABEL, blankSpec, differences } from "./spec";

const WARNING_MS = 20_000;

export function NewServicePage() {
  const initial = blankSpec(labelsOf(usePermissions().neededLabels("OPERATOR")));
  async function create(edited: ServiceSpec) {
    const { spec, warning } = await pinImage(call, edited);
    goTo("services", (await call("Control/CreateService", { spec })).service?.id);
    if (warning) announce(warning, WARNING_MS);
  }
  return (
    <Page title="New service">
      <Editor initial={initial} onDeploy={create} />
    </Page>
  );
}

export function EditServicePage({ id }: { id: string }) {
  const opened = useRef(serviceDrafts.get(id)?.base);
  const { response, error } = useWatch("Control/GetService", !opened.current && { service_id: id });
  const stored = (opened.current ??= response?.service?.spec);
  if (!stored)
    return (
      <Page title="Edit a service">
        <Pending error={error} />
      </Page>
    );

  async function update(edited: ServiceSpec) {
    const keepsImage = edited.task?.container?.image === stored?.task?.container?.image;
    const { spec, warning }: Pinned = keepsImage ? { spec: edited } : await pinImage(call, edited);
    await changeService(id, (present) => {
      const changed = differences(
        present.annotations?.labels?.[AUTOSCALE_LABEL] ? { ...present, replicated: stored?.replicated } : present,
        stored,
      ).join(", ");
      return changed
        ? fail(`Someone changed ${changed} while you were editing. Download the file to keep your work, then reload the page.`)
        : spec;
    });
    goTo("services", id);
    if (warning) announce(warning, WARNING_MS);
  }
  const stack = stored.annotations?.labels?.[STACK_LABEL];
  return (
    <Page title={`Edit ${stored.annotations?.name ?? id}`}>
      {stack && (
        <p class="note warning">
          <State tone="warning">This service belongs to the stack {stack}, whose next deployment undoes changes that you make here.</State>
          <a href={pathTo("stacks", DEPLOY_PATH, stack)}>Edit the stack</a>
        </p>
      )}
      <Editor initial={stored} serviceId={id} onDeploy={update} />
    </Page>
  );
}

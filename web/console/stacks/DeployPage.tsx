import { useEffect, useState } from "preact/hooks";
import { call } from "../api/client";
import { messageOf, Refused } from "../api/errors";
import { pathTo } from "../frame/route";
import { Page } from "../parts/Layout";
import { Pending, State } from "../parts/State";
import { usePermissions } from "../users/permissions";
import { DeployForm, stackDrafts } from "./DeployForm";
import { draftOf } from "./kept";
import { stackOfRole } from "./names";
import type { Draft } from "./review";

export function DeployPage({ name }: { name?: string }) {
  const permissions = usePermissions();
  if (!permissions.hasAnywhere("OPERATOR"))
    return (
      <Page title="Deploy a stack">
        <p>Deploying a stack needs the operator role. An administrator can grant it.</p>
      </Page>
    );
  if (name) return <EditPage name={name} />;
  return (
    <Page title="Deploy a stack">
      <DeployForm name={stackOfRole(permissions.neededLabels("OPERATOR"))} cancelPath={pathTo("stacks")} />
    </Page>
  );
}

interface Opened {
  draft?: Draft;
  whyEmpty?: string;
}

function EditPage({ name }: { name: string }) {
  const cancelPath = pathTo("stacks", name);
  const [opened, setOpened] = useState<Opened | undefined>(stackDrafts.has(cancelPath) ? {} : undefined);
  useEffect(() => {
    if (!opened) void open(name).then(setOpened);
  }, []);
  return (
    <Page title={`Edit ${name}`}>
      {opened?.whyEmpty && (
        <p class="note" role="status">
          <State tone="warning">{opened.whyEmpty}</State>
        </p>
      )}
      {opened ? <DeployForm name={name} cancelPath={cancelPath} initial={opened.draft} /> : <Pending />}
    </Page>
  );
}

async function open(name: string): Promise<Opened> {
  try {
    const response = await call("Stacks/GetSource", { name });
    if (!response.binds_directories) return { draft: draftOf(name, response) };
    return { whyEmpty: "The stack binds directories of a node, so edit its files there, and use swarmctl stack deploy." };
  } catch (error) {
    const isMissing = error instanceof Refused && error.code === "NotFound";
    return { whyEmpty: `${isMissing ? "The stack has kept no files" : `The files cannot be loaded: ${messageOf(error)}`}. Paste them.` };
  }
}

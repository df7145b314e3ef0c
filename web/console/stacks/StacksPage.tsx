import type { StackRow } from "@contracts";
import { useWatch } from "../api/watch";
import { ask } from "../frame/Dialog";
import { StackLink } from "../frame/Links";
import { goTo, pathTo } from "../frame/route";
import { Command } from "../parts/Command";
import { Field } from "../parts/Form";
import { Card, Page } from "../parts/Layout";
import { ErrorNote, Pending, State } from "../parts/State";
import { Detailed, Table } from "../parts/Table";
import { Ago } from "../parts/Time";
import { NOTHING, outOf, visible } from "../text/format";
import { useRights } from "../users/permissions";
import { DeploymentState } from "./DeploymentState";
import { DEPLOY_PATH } from "./names";
import { explained, lacksStacks } from "./support";

export function StacksPage() {
  const list = useWatch("Stacks/List", {});
  const canDeploy = useRights().hasAnywhere("OPERATOR") && !lacksStacks(list.code, list.error);
  return (
    <Page
      title="Stacks"
      actions={
        canDeploy && (
          <>
            <button onClick={findBackups}>Restore a stack</button>
            <a class="button primary" href={pathTo("stacks", DEPLOY_PATH)}>
              Deploy a stack
            </a>
          </>
        )
      }
    >
      <Card title="All stacks">
        <ErrorNote error={explained(list)} />
        {list.response ? <StackTable stacks={list.response.stacks} /> : !list.error && <Pending />}
      </Card>
      <Command line="swarmctl stack ls" />
    </Page>
  );
}

const findBackups = () =>
  ask({
    title: "Restore a stack",
    body: <Field label="Name" name="name" hint="The stack that was backed up. It need not exist any more." />,
    submit: "Show its backups",
    run(entries) {
      goTo("stacks", entries.text("name").trim(), "backups");
      return Promise.resolve();
    },
    done: "",
  });

function StackTable({ stacks }: { stacks?: StackRow[] }) {
  return (
    <Table
      rows={stacks}
      keyOf={(stack) => stack.name}
      empty="There are no stacks yet. A stack is the services, networks, secrets and configs of one compose file."
      columns={[
        ["Name", (stack) => <StackLink name={stack.name} />],
        ["Services ready", (stack) => <Readiness stack={stack} />],
        [
          "Latest deployment",
          ({ deployment }) =>
            deployment ? (
              <Detailed detail={visible(deployment.message ?? "")}>
                <DeploymentState deployment={deployment} />
              </Detailed>
            ) : (
              NOTHING
            ),
          "wide",
        ],
        ["Started", (stack) => <Ago time={stack.deployment?.started_at} />, "extra"],
      ]}
    />
  );
}

function Readiness({ stack: { services = 0, ready_services: ready = 0, stopped_services: stopped } }: { stack: StackRow }) {
  if (stopped) return <State tone="idle">{outOf(stopped, services)} stopped</State>;
  return <State tone={services === 0 ? "idle" : ready < services ? "warning" : "good"}>{outOf(ready, services)}</State>;
}

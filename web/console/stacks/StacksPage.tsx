import { ask } from "../frame/Dialog";
import { goTo } from "../frame/route";
import { Command } from "../parts/Command";
import { Field } from "../parts/Form";
import { Card, Page } from "../parts/Layout";
import { ErrorNote, Pending } from "../parts/State";
import { usePermissions } from "../users/permissions";
import { DeployButton, StackList, useStacks } from "./StackList";
import { explained, lacksStacks } from "./support";

export function StacksPage() {
  const list = useStacks();
  const canDeploy = usePermissions().hasAnywhere("OPERATOR") && !lacksStacks(list.code, list.error);
  return (
    <Page
      title="Stacks"
      actions={
        canDeploy && (
          <>
            <button onClick={findBackups}>Restore a stack</button>
            <DeployButton />
          </>
        )
      }
    >
      <Card title="All stacks">
        <ErrorNote error={explained(list)} />
        {list.response ? <StackList stacks={list.stacks} /> : !list.error && <Pending />}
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

import type { NamedRepository } from "@contracts";
import { call } from "../api/client";
import { useWatch } from "../api/watch";
import { ask } from "../frame/Dialog";
import { swarmctl } from "../parts/Command";
import { Field, NewPasswordFields } from "../parts/Form";
import { Card } from "../parts/Layout";
import { Table } from "../parts/Table";
import { NOTHING, visible } from "../text/format";
import { usePermissions } from "../users/permissions";

/** Where stacks are backed up to. A leader of an earlier release has none. */
export function Repositories() {
  const canChange = usePermissions().has("ADMINISTRATOR");
  const list = useWatch("BackupRepositories/List", {}).response;
  if (!list) return null;
  return (
    <Card title="Repositories for stacks" actions={canChange && <button onClick={add}>Add a repository</button>}>
      <Table
        rows={list.repositories}
        keyOf={(named) => named.name}
        guide="operating/stack-backups"
        empty="There are none. A compose file names its repository under x-skep.backup."
        columns={[
          ["Name", (named) => named.name],
          ["Location", (named) => <code>{visible(named.repository?.location ?? "")}</code>, "wide"],
          ["Stacks", (named) => named.stacks?.join(", ") ?? NOTHING],
          ["Actions", (named) => canChange && <button onClick={() => remove(named)}>Remove</button>, "buttons"],
        ]}
      />
    </Card>
  );
}

const add = () =>
  ask({
    title: "Add a repository",
    body: (
      <>
        <p>Keep its password outside the cluster. Without it, no backup can be restored.</p>
        <Field label="Name" name="name" />
        <Field label="Location" name="location" hint="s3:https://HOST/BUCKET, or a directory that all nodes share." />
        <NewPasswordFields />
        <Field label="S3 access key ID" name="keyId" isOptional />
        <Field label="S3 secret access key" name="key" type="password" autoComplete="new-password" isOptional />
        <Field label="S3 region" name="region" isOptional />
      </>
    ),
    submit: "Add",
    run: (entries) =>
      call("BackupRepositories/Put", {
        name: entries.text("name").trim(),
        repository: {
          location: entries.text("location").trim(),
          passphrase: entries.newPassword(),
          access_key_id: entries.text("keyId").trim(),
          secret_access_key: entries.text("key").trim(),
          region: entries.text("region").trim(),
        },
      }),
    done: "Added the repository.",
  });

const remove = ({ name = "" }: NamedRepository) =>
  ask({
    title: `Remove the repository ${name}?`,
    body: <p>The cluster forgets its location and password. No backup is deleted.</p>,
    command: swarmctl("repository", "rm", name),
    submit: "Remove",
    isDangerous: true,
    run: () => call("BackupRepositories/Remove", { name }),
    done: `Removed ${name}.`,
  });

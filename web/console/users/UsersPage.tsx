import type { Person } from "@contracts";
import { call } from "../api/client";
import { ask, askToRemove } from "../frame/Dialog";
import { Check, Field, NewPasswordFields } from "../parts/Form";
import { Page } from "../parts/Layout";
import { List, useList } from "../parts/List";
import { labelsOf } from "../text/pairs";
import { describeGrant, editGrant } from "./grants";
import { usePermissions } from "./permissions";
import { Sessions } from "./Sessions";

export function UsersPage() {
  const managesUsers = usePermissions().has("ADMINISTRATOR");
  const list = useList("People/List", {});
  return (
    <Page
      title="Users"
      actions={
        managesUsers && (
          <button class="primary" onClick={create}>
            New user
          </button>
        )
      }
    >
      <List
        title="Users"
        list={list}
        rows={list.response?.people}
        keyOf={(person) => person.name}
        guide="operating/console-access"
        empty="There are no users yet."
        columns={[
          ["Name", (person) => person.name],
          ["Roles", (person) => <Grants {...person} />, "wide"],
          ["Actions", (person) => <Actions {...person} />, "buttons"],
        ]}
      />
      {managesUsers && <Sessions />}
    </Page>
  );
}

function Grants({ name = "", grants }: Person) {
  const permissions = usePermissions();
  if (!grants) return <small>no role</small>;
  return (
    <>
      {grants.map((grant) => (
        <div key={grant.label}>
          {permissions.has("ADMINISTRATOR", labelsOf([grant.label ?? ""])) ? (
            <button class="link" onClick={() => editGrant(name, grant)}>
              {describeGrant(grant)}
            </button>
          ) : (
            describeGrant(grant)
          )}
        </div>
      ))}
    </>
  );
}

function Actions({ name = "" }: Person) {
  const permissions = usePermissions();
  const remove = () => askToRemove("user", name, "Its roles, ACLs and sessions are removed too.", () => call("Users/Remove", { name }));
  return (
    <>
      <button onClick={() => editGrant(name, { label: permissions.neededLabels("ADMINISTRATOR")[0] })}>Add role</button>
      {permissions.has("ADMINISTRATOR") && (
        <>
          <button onClick={() => setPassword(name)}>Set password</button>
          <button class="destructive" onClick={remove}>
            Remove
          </button>
        </>
      )}
    </>
  );
}

const create = () =>
  ask({
    title: "New user",
    body: (
      <>
        <Field label="Name" name="name" />
        <NewPasswordFields />
        <Check label="Also allow Kafka clients to log in with this password" name="streams" />
      </>
    ),
    submit: "Create",
    run: (entries) =>
      call("Users/Put", {
        name: entries.text("name").trim(),
        password: entries.newPassword(),
        is_new: true,
        for_streams: entries.has("streams"),
      }),
    done: "Created the user. Add a role next.",
  });

const setPassword = (name: string) =>
  ask({
    title: `Set the password of ${name}`,
    body: <NewPasswordFields />,
    submit: "Save",
    run: (entries) => call("Users/Put", { name, password: entries.newPassword() }),
    done: `Changed the password of ${name}.`,
  });

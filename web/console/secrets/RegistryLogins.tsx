import type { ClusterLogin } from "@contracts";
import { call } from "../api/client";
import { useWatch } from "../api/watch";
import { ask } from "../frame/Dialog";
import { swarmctl } from "../parts/Command";
import { Field } from "../parts/Form";
import { TableCard } from "../parts/List";
import { Ago } from "../parts/Time";

export const askForLogin = (): void =>
  ask({
    title: "Add a registry login",
    body: (
      <>
        <p>All services of the cluster can then pull this user's images.</p>
        <Field label="Registry" name="registry" hint="Its host, as in the names of its images." />
        <Field label="User" name="username" />
        <Field label="Password or token" name="password" type="password" autoComplete="new-password" />
      </>
    ),
    submit: "Add",
    run: (entries) =>
      call("RegistryLogins/Put", {
        registry: entries.text("registry"),
        username: entries.text("username"),
        password: entries.text("password"),
      }),
    done: "Added the login.",
  });

const remove = ({ registry = "" }: ClusterLogin) =>
  ask({
    title: `Remove the login for ${registry}?`,
    body: <p>Nodes can no longer pull its private images.</p>,
    command: swarmctl("registry", "logout", registry),
    submit: "Remove",
    isDangerous: true,
    run: () => call("RegistryLogins/Remove", { registry }),
    done: "Removed the login.",
  });

export function RegistryLogins() {
  const logins = useWatch("RegistryLogins/List", {});
  return (
    <TableCard
      title="Registry logins"
      of={logins}
      actions={<button onClick={askForLogin}>Add a login</button>}
      rows={logins.response?.logins}
      keyOf={(login) => login.registry}
      guide="concepts/images"
      empty="The cluster has no logins for private registries."
      columns={[
        ["Registry", (login) => login.registry],
        ["User", (login) => login.username],
        ["Modified", (login) => <Ago time={login.updated_at} />, "extra"],
        [
          "Actions",
          (login) => (
            <button class="destructive" onClick={() => remove(login)}>
              Remove
            </button>
          ),
          "buttons",
        ],
      ]}
    />
  );
}

import { useState } from "preact/hooks";
import { call } from "../api/client";
import { useWatch } from "../api/watch";
import { ask, askToRemove } from "../frame/Dialog";
import { Command, swarmctl } from "../parts/Command";
import { Field } from "../parts/Form";
import { Page } from "../parts/Layout";
import { TableCard } from "../parts/List";
import { ShownOnce } from "../parts/ShownOnce";
import { State } from "../parts/State";
import { Detailed } from "../parts/Table";
import { Ago, dateAndTime, useNow } from "../parts/Time";
import { usePermissions } from "./permissions";

const SECONDS_PER_DAY = 86_400;

export function TokensPage() {
  const tokens = useWatch("ApiTokens/List", {});
  const [secret, setSecret] = useState<string>();
  const choosesUser = usePermissions().has("ADMINISTRATOR");
  const now = useNow();
  return (
    <Page
      title="Tokens"
      actions={
        <button class="primary" onClick={() => create(choosesUser, setSecret)}>
          New token
        </button>
      }
    >
      <ShownOnce what="token" secret={secret} />
      <TableCard
        title="API tokens"
        of={tokens}
        rows={tokens.response?.tokens}
        keyOf={({ name }) => name}
        guide="operating/console-access"
        empty="There are no tokens. A token lets a CI job deploy with the permissions of a user."
        columns={[
          ["Name", ({ name }) => name],
          ["User", ({ user }) => user],
          [
            "Created",
            ({ created_at: time, created_by: by }) => (
              <Detailed detail={by}>
                <Ago time={time} />
              </Detailed>
            ),
            "extra",
          ],
          ["Last used", (token) => <Ago time={token.last_used_at} />, "extra"],
          [
            "Expires",
            ({ expires_at: time = "" }) => (Date.parse(time) > now ? dateAndTime(new Date(time)) : <State tone="bad">expired</State>),
          ],
          [
            "Actions",
            ({ name }) => (
              <button class="destructive" onClick={() => remove(name)}>
                Remove
              </button>
            ),
            "buttons",
          ],
        ]}
      />
      <Command line={`SWARM_TOKEN=TOKEN ${swarmctl("--socket", location.origin, "stack", "deploy", "-c", "compose.yaml", "NAME")}`} />
    </Page>
  );
}

const create = (choosesUser: boolean, onSecret: (secret?: string) => void) =>
  ask({
    title: "New token",
    body: (
      <>
        <Field label="Name" name="name" hint="The audit log shows it." />
        {choosesUser && <Field label="User" name="user" hint="The token has this user's permissions." />}
        <Field label="Lifetime in days" name="days" options={["1", "7", "30", "90", "365"]} initial="90" />
      </>
    ),
    submit: "Create",
    run: async (entries) => {
      const lifetime = `${Number(entries.text("days")) * SECONDS_PER_DAY}s`;
      onSecret((await call("ApiTokens/Create", { name: entries.text("name"), user: entries.text("user"), lifetime })).secret);
    },
    done: "Created the token.",
  });

const remove = (name = "") => askToRemove("token", name, "Jobs that use it fail from now on.", () => call("ApiTokens/Remove", { name }));

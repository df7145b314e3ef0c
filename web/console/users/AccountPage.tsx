import { useCell } from "../api/cell";
import { call, connection, endSession } from "../api/client";
import { ask } from "../frame/Dialog";
import { theme } from "../frame/theme";
import { Choice, Field, NewPasswordFields } from "../parts/Form";
import { Facts, Page } from "../parts/Layout";
import { describeGrant } from "./grants";
import { Sessions } from "./Sessions";

export function AccountPage() {
  const { person, session, version } = useCell(connection.state).hello ?? {};
  return (
    <Page title="Account" actions={!session?.is_guest && <button onClick={() => changePassword(person?.name)}>Change password</button>}>
      <Facts
        of={{
          Name: person?.name,
          Roles: person?.grants?.map((grant) => <div key={grant.label}>{describeGrant(grant)}</div>),
          "Skep version": version,
          Theme: (
            <Choice
              label="Theme"
              value={useCell(theme)}
              options={[
                ["system", "System"],
                ["light", "Light"],
                ["dark", "Dark"],
              ]}
              onChange={(chosen) => theme.set(chosen)}
            />
          ),
        }}
      />
      <Sessions name={person?.name} />
    </Page>
  );
}

const changePassword = (name?: string) =>
  ask({
    title: "Change your password",
    body: (
      <>
        <Field label="Current password" name="current" type="password" autoComplete="current-password" />
        <NewPasswordFields />
        <p>This logs you out of all sessions.</p>
      </>
    ),
    submit: "Change",
    async run(entries) {
      await call("Logins/ChangePassword", { name, old_password: entries.text("current"), new_password: entries.newPassword() });
      endSession("Log in with your new password.");
    },
    done: "Changed your password.",
  });

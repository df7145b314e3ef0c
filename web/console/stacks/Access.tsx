import { call } from "../api/client";
import { useWatch } from "../api/watch";
import { ask } from "../frame/Dialog";
import { swarmctl } from "../parts/Command";
import { Field } from "../parts/Form";
import { Card } from "../parts/Layout";
import { Table } from "../parts/Table";
import { visible } from "../text/format";
import { usePermissions } from "../users/permissions";

/** The stack's owner, its grants and the teams that it is shared with. A leader of an earlier release has none of them. */
export function Access({ name, canShare }: { name: string; canShare: boolean }) {
  const canGrant = usePermissions().has("ADMINISTRATOR");
  const access = useWatch("Stacks/GetAccess", { name }).response;
  if (!access || !(canGrant || access.owner || access.grants || access.shared_with || canShare)) return null;
  const actions = (
    <>
      {canShare && <button onClick={() => share(name)}>Share</button>}
      {canGrant && <button onClick={() => grant(name, !access.owner)}>Grant</button>}
    </>
  );
  return (
    <Card title="Access" actions={actions}>
      {access.owner && (
        <p>
          The stack belongs to <code>{visible(access.owner)}</code>.
        </p>
      )}
      <Table
        rows={access.grants}
        keyOf={(granted) => granted}
        guide="operating/stack-access"
        empty="It has no grants. A refused deployment names those that it needs."
        columns={[
          ["Grant", (granted) => <code>{visible(granted)}</code>, "wide"],
          ["Actions", (granted) => canGrant && <button onClick={() => revoke(name, granted)}>Revoke</button>, "buttons"],
        ]}
      />
      {access.shared_with && (
        <Table
          rows={access.shared_with}
          keyOf={(team) => team}
          empty=""
          columns={[
            ["Shared with", (team) => <code>{visible(team)}</code>, "wide"],
            ["Actions", (team) => canShare && <button onClick={() => unshare(name, team)}>Stop sharing</button>, "buttons"],
          ]}
        />
      )}
    </Card>
  );
}

function share(name: string) {
  ask({
    title: `Share the stack ${name}`,
    body: (
      <>
        <p>The team can then use the networks and secrets that the stack exports, such as the password of a database.</p>
        <Field label="Team" name="team" hint="The label of its role, such as team=shop." />
      </>
    ),
    submit: "Share",
    run: (entries) => call("Stacks/Share", { name, add: [entries.text("team").trim()] }),
    done: "Shared.",
  });
}

function unshare(name: string, team: string) {
  ask({
    title: `Stop sharing with ${visible(team)}?`,
    body: <p>Its services that use the stack keep running, and the team may still know the password.</p>,
    command: swarmctl("stack", "unshare", name, team),
    submit: "Stop sharing",
    isDangerous: true,
    run: () => call("Stacks/Share", { name, remove: [team] }),
    done: "It is no longer shared.",
  });
}

function grant(name: string, needsOwner: boolean) {
  ask({
    title: `Grant options to the stack ${name}`,
    body: (
      <>
        <p>Its operators can then use them with any image. Many host options give control of the node, and on a manager of the cluster.</p>
        <Field label="Grants" name="grants" type="lines" hint="One per line, such as uses=streams or bind=/srv/certs:ro." />
        {needsOwner && <Field label="Owner" name="owner" hint="The label of a team, such as team=shop." isOptional />}
      </>
    ),
    submit: "Grant",
    run(entries) {
      const add = entries
        .text("grants")
        .split("\n")
        .map((line) => line.trim())
        .filter(Boolean);
      return call("Stacks/Grant", { name, add, owner: needsOwner ? entries.text("owner").trim() : undefined });
    },
    done: "Granted.",
  });
}

function revoke(name: string, granted: string) {
  ask({
    title: `Revoke ${visible(granted)}?`,
    body: <p>Services that use it keep running, but the stack's operators can no longer change them.</p>,
    command: swarmctl("stack", "revoke", name, granted),
    submit: "Revoke",
    isDangerous: true,
    run: () => call("Stacks/Grant", { name, revoke: [granted] }),
    done: "Revoked.",
  });
}

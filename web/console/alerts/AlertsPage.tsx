import type { AlertReceiver_Type } from "@contracts";
import { useState } from "preact/hooks";
import { call } from "../api/client";
import { useWatch } from "../api/watch";
import { announce } from "../frame/Announcement";
import { ask } from "../frame/Dialog";
import { useQuery } from "../frame/query";
import { useAction } from "../parts/action";
import { Command, swarmctl } from "../parts/Command";
import { Choice, Field } from "../parts/Form";
import { Page } from "../parts/Layout";
import { TableCard } from "../parts/List";
import { ShownOnce } from "../parts/ShownOnce";
import { ErrorNote, State } from "../parts/State";
import { Detailed } from "../parts/Table";
import { Ago } from "../parts/Time";
import { words } from "../text/format";
import { usePermissions } from "../users/permissions";

export function AlertsPage() {
  const [shown, setShown] = useQuery("show");
  const incidents = useWatch("Alerts/ListIncidents", { with_ended: shown === "all" });
  return (
    <Page title="Alerts">
      <TableCard
        title="Incidents"
        of={incidents}
        actions={
          <Choice
            label="Incidents to show"
            value={shown}
            options={[
              ["", "Open"],
              ["all", "Open and ended"],
            ]}
            onChange={setShown}
          />
        }
        rows={incidents.response?.incidents}
        keyOf={(incident) => incident.id}
        empty="There are no incidents."
        columns={[
          [
            "Subject",
            ({ kind, subject, page = "" }) => (
              <Detailed detail={kind}>
                <a href={`#/${page}`}>{subject}</a>
              </Detailed>
            ),
          ],
          [
            "State",
            ({ ended_at: end, severity }) => (
              <Detailed detail={end && <Ago time={end} />}>
                {end ? <State tone="idle">ended</State> : <State tone={severity === "WARNING" ? "warning" : "bad"}>open</State>}
              </Detailed>
            ),
          ],
          ["Started", (incident) => <Ago time={incident.started_at} />, "extra"],
          ["Summary", (incident) => incident.summary, "wide"],
        ]}
      />
      {usePermissions().has("ADMINISTRATOR") && <Receivers />}
      <Command line="swarmctl incident ls" />
    </Page>
  );
}

function Receivers() {
  const receivers = useWatch("Alerts/ListReceivers", {});
  const [secret, setSecret] = useState<string>();
  const action = useAction();
  const test = (name = "") =>
    action.run(() => call("Alerts/TestReceiver", { name }).then(() => announce(`${name} has accepted the test message.`)));
  return (
    <>
      <ShownOnce what="signing secret" secret={secret} />
      <ErrorNote error={action.error} />
      <TableCard
        title="Receivers"
        of={receivers}
        actions={
          <button class="primary" onClick={() => add(setSecret)}>
            Add a receiver
          </button>
        }
        rows={receivers.response?.receivers}
        keyOf={(receiver) => receiver.name}
        guide="operating/alerts"
        empty="Nobody is notified of incidents. Add Slack, Alertmanager or a webhook."
        columns={[
          ["Name", ({ name, type = "WEBHOOK" }) => <Detailed detail={words(type)}>{name}</Detailed>],
          ["Address", (receiver) => receiver.origin, "extra"],
          [
            "Deliveries",
            ({ error, pending }) => (
              <Detailed detail={error}>
                <State tone={error ? "bad" : pending ? "busy" : "good"}>{pending ?? "none"} pending</State>
              </Detailed>
            ),
            "wide",
          ],
          [
            "Actions",
            ({ name }) => (
              <>
                <button aria-disabled={action.isBusy} onClick={() => test(name)}>
                  Test
                </button>
                <button class="destructive" onClick={() => remove(name)}>
                  Remove
                </button>
              </>
            ),
            "buttons",
          ],
        ]}
      />
    </>
  );
}

const add = (onSecret: (secret?: string) => void) =>
  ask({
    title: "Add a receiver",
    body: (
      <>
        <Field label="Name" name="name" />
        <Field label="Type" name="type" options={["webhook", "slack", "alertmanager"]} />
        <Field label="URL" name="url" hint="Only its host is shown afterwards." />
      </>
    ),
    submit: "Add",
    run: async (entries) => {
      const type = entries.text("type").toUpperCase() as AlertReceiver_Type;
      const added = await call("Alerts/AddReceiver", { name: entries.text("name"), url: entries.text("url"), type });
      onSecret(type === "WEBHOOK" ? added.signing_secret : undefined);
    },
    done: "Added the receiver.",
  });

const remove = (name = "") =>
  ask({
    title: `Remove the receiver ${name}?`,
    body: <p>It gets no more alerts, including pending ones.</p>,
    command: swarmctl("alert", "remove", name),
    submit: "Remove",
    isDangerous: true,
    run: () => call("Alerts/RemoveReceiver", { name }),
    done: `Removed ${name}.`,
  });

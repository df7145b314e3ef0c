import { call } from "../api/client";
import { fail } from "../api/errors";
import { ask } from "../frame/Dialog";
import { type Entries, Field } from "../parts/Form";
import { labelsOf } from "../text/pairs";

const BY_DEFAULT = "Empty for the cluster's default.";

export const createTopic = (): void =>
  ask({
    title: "New topic",
    body: (
      <>
        <Field label="Name" name="name" />
        <Field label="Partitions" name="partitions" hint={BY_DEFAULT} isOptional />
        <Field label="Replication factor" name="replicas" hint={BY_DEFAULT} isOptional />
        <Field label="Settings" name="settings" type="lines" hint="One per line, such as retention.ms=86400000." isOptional />
      </>
    ),
    submit: "Create",
    run: (entries) =>
      call("StreamsOverview/CreateTopic", {
        name: entries.text("name").trim(),
        partitions: numberIn(entries, "partitions"),
        replication_factor: numberIn(entries, "replicas"),
        settings: labelsOf(entries.text("settings").split("\n")),
      }),
    done: "Created the topic.",
  });

function numberIn(entries: Entries, name: string): number | undefined {
  const text = entries.text(name).trim();
  if (!text) return undefined;
  return /^\d{1,9}$/.test(text) ? Number(text) : fail(`Expected a whole number of ${name}, not "${text}".`);
}

// Secrets and configs are both files that the cluster stores for tasks.
import type { ConfigSpec, FileRow } from "@contracts";
import { encodeText, toBase64 } from "../api/bytes";
import { call } from "../api/client";
import { fail } from "../api/errors";
import { ask, askToRemove } from "../frame/Dialog";
import { pathTo } from "../frame/route";
import { Command, swarmctl } from "../parts/Command";
import { readFile } from "../parts/Files";
import { type Entries, Field, LabelsField } from "../parts/Form";
import { Chips, Page } from "../parts/Layout";
import { List, useList } from "../parts/List";
import { Ago } from "../parts/Time";
import { UsedByList } from "../services/UsedByList";
import { bytes } from "../text/format";
import { pairsOf } from "../text/pairs";
import { useRights } from "../users/permissions";
import { RegistryLogins } from "./RegistryLogins";

const KINDS = {
  secret: {
    title: "Secrets",
    right: "secrets",
    maxBytes: 500 * 1024,
    purpose: "A secret is a password or a key that only tasks can read.",
    create: (spec: ConfigSpec) => call("Control/CreateSecret", { spec }),
    remove: (id?: string) => call("Control/RemoveSecret", { secret_id: id }),
  },
  config: {
    title: "Configs",
    right: "OPERATOR",
    maxBytes: 1000 * 1024,
    purpose: "A config is a file that the cluster mounts into tasks.",
    create: (spec: ConfigSpec) => call("Control/CreateConfig", { spec }),
    remove: (id?: string) => call("Control/RemoveConfig", { config_id: id }),
  },
} as const;

type Noun = keyof typeof KINDS;

export function StoredFilesPage({ noun }: { noun: Noun }) {
  const { title, right, purpose } = KINDS[noun];
  const rights = useRights();
  const list = useList(`Lists/${title}`, {});
  const remove = ({ id, name = "" }: FileRow) => askToRemove(noun, name, "Its data is lost.", () => KINDS[noun].remove(id));
  return (
    <Page
      title={title}
      actions={
        rights.hasAnywhere(right) && (
          <button class="primary" onClick={() => create(noun, rights.neededLabels(right))}>
            New {noun}
          </button>
        )
      }
    >
      <List
        title={`All ${noun}s`}
        list={list}
        rows={list.response?.rows}
        keyOf={(row) => row.id}
        empty={`There are no ${noun}s yet. ${purpose}`}
        columns={[
          ["Name", (row) => (noun === "config" ? <a href={pathTo("configs", row.id)}>{row.name}</a> : row.name)],
          ["Used by", (row) => <UsedByList usedBy={row.used_by} />],
          ["Labels", (row) => <Chips of={pairsOf(row.labels)} />, "extra"],
          ["Created", (row) => <Ago time={row.created_at} />, "extra"],
          [
            "Actions",
            (row) =>
              rights.has(right, row.labels) && (
                <button class="destructive" onClick={() => remove(row)}>
                  Remove
                </button>
              ),
            "buttons",
          ],
        ]}
      />
      {noun === "secret" && rights.has("ADMINISTRATOR") && <RegistryLogins />}
      <Command line={swarmctl(noun, "ls")} />
    </Page>
  );
}

const create = (noun: Noun, labels: string[]) =>
  ask({
    title: `New ${noun}`,
    body: (
      <>
        <Field label="Name" name="name" />
        <Field label="Text" name="text" type="lines" isOptional />
        <Field
          label="Or a file"
          name="file"
          type="file"
          hint={`Less than ${bytes(KINDS[noun].maxBytes)}. The content is stored unchanged.`}
          isOptional
        />
        <LabelsField initial={labels} />
      </>
    ),
    submit: "Create",
    run: async (entries) =>
      KINDS[noun].create({
        annotations: { name: entries.text("name").trim(), labels: entries.labels() },
        data: await dataOf(entries, KINDS[noun].maxBytes),
      }),
    done: `Created the ${noun}.`,
  });

async function dataOf(entries: Entries, maxBytes: number): Promise<string> {
  const file = entries.get("file") as File;
  const text = entries.text("text");
  if (Boolean(file.name) === Boolean(text)) fail("Enter text or choose a file, but not both.");
  return toBase64(text ? encodeText(text) : await readFile(file, maxBytes));
}

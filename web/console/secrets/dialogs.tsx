import type { FileRow } from "@contracts";
import { encodeText, toBase64 } from "../api/bytes";
import { call } from "../api/client";
import { fail, messageOf } from "../api/errors";
import { ask } from "../frame/Dialog";
import { readFile } from "../parts/Files";
import { type Entries, Field, LabelsField } from "../parts/Form";
import { changeService } from "../services/change";
import { UsedByList } from "../services/UsedByList";
import { STACK_LABEL } from "../stacks/names";
import { bytes } from "../text/format";
import { KINDS, type Noun } from "./kinds";
import { nextName, referencesTo, withReplacement } from "./replacement";

export const askToCreate = (noun: Noun, labels: string[]): void =>
  ask({
    title: `New ${noun}`,
    body: (
      <>
        <Field label="Name" name="name" />
        <ContentFields noun={noun} />
        <LabelsField initial={labels} />
      </>
    ),
    submit: "Create",
    run: async (entries) =>
      KINDS[noun].create({
        annotations: { name: entries.text("name").trim(), labels: entries.labels() },
        data: await dataOf(entries, noun),
      }),
    done: `Created the ${noun}.`,
  });

export const askToChange = (noun: Noun, old: FileRow): void =>
  ask({
    title: `Change the ${noun} ${old.name ?? ""}`,
    body: (
      <>
        <p>The content is stored under a new name, and these services are updated to read it at the same path. Their tasks restart.</p>
        <UsedByList usedBy={old.used_by} />
        <Field label="New name" name="name" initial={nextName(old.name ?? "")} hint={`The old ${noun} stays, for rollbacks.`} />
        <ContentFields noun={noun} />
      </>
    ),
    submit: "Change",
    run: async (entries) => change(noun, old, entries.text("name").trim(), await dataOf(entries, noun)),
    done: `Changed the ${noun}.`,
  });

async function change(noun: Noun, { id: oldId = "", labels }: FileRow, name: string, data: string): Promise<void> {
  const { templating } = (await KINDS[noun].specOf(oldId)) ?? {};
  const { services = [] } = await call("Control/ListServices", {});
  const readers = services.filter(({ spec = {} }) => referencesTo(spec, oldId).length > 0);

  // A stack's file names the old one, so its next deployment would return to that.
  const stacks = new Set(readers.flatMap(({ spec }) => spec?.annotations?.labels?.[STACK_LABEL] ?? []));
  if (stacks.size > 0)
    fail(`Nothing was changed, because stacks use it: ${[...stacks].join(", ")}. Create a new ${noun}, and name it in their files.`);

  const id = await KINDS[noun].create({ annotations: { name, labels }, templating, data });
  const failures: string[] = [];
  for (const service of readers) {
    await changeService(service.id, (spec) => withReplacement(spec, oldId, { id, name })).catch((error: unknown) =>
      failures.push(`${service.spec?.annotations?.name ?? ""} (${messageOf(error)})`),
    );
  }
  if (failures.length > 0) fail(`${name} was created, but these services keep the old ${noun} until you edit them: ${failures.join(", ")}`);
}

function ContentFields({ noun }: { noun: Noun }) {
  return (
    <>
      <Field label="Text" name="text" type="lines" isOptional />
      <Field
        label="Or a file"
        name="file"
        type="file"
        hint={`Less than ${bytes(KINDS[noun].maxBytes)}. The content is stored unchanged.`}
        isOptional
      />
    </>
  );
}

async function dataOf(entries: Entries, noun: Noun): Promise<string> {
  const file = entries.get("file") as File;
  const text = entries.text("text");
  if (Boolean(file.name) === Boolean(text)) fail("Enter text or choose a file, but not both.");
  return toBase64(text ? encodeText(text) : await readFile(file, KINDS[noun].maxBytes));
}

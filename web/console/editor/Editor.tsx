import type { ServiceSpec } from "@contracts";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { decodeFile } from "../api/bytes";
import { Cell, useCell } from "../api/cell";
import { call } from "../api/client";
import { pathTo } from "../frame/route";
import { useAction } from "../parts/action";
import { CopyButton } from "../parts/Command";
import { FileButton, readFile, saveFile } from "../parts/Files";
import { Card } from "../parts/Layout";
import { ErrorNote, Pending, State } from "../parts/State";
import { newDrafts } from "./drafts";
import { Editing, type EditorState, MAX_SPEC_BYTES } from "./editing";
import { namesInText, useNames } from "./names";
import { lackOf, Plan } from "./Plan";
import { applies, SETTINGS } from "./settings";
import { differences } from "./spec";
import { writeSpecFile } from "./specFile";
import { SpecForm } from "./SpecForm";

interface Props {
  initial: ServiceSpec;
  /** The service to update, whose stored spec is `initial`; absent for a new service. */
  serviceId?: string;
  onDeploy: (spec: ServiceSpec) => Promise<void>;
}

interface ViewProps {
  state: EditorState;
  onType: (source: string, typed: string[]) => void;
}

/** By the service's ID, or "" for a new one, with the stored spec that the editing began from. */
export const serviceDrafts = newDrafts<{ base: ServiceSpec; state: Cell<EditorState> }>();

/** Shows one spec as a form, a file and a swarmctl line. Each changes the others. */
export function Editor({ initial, serviceId, onDeploy }: Props) {
  const names = useNames();
  const latestNames = useRef(names);
  latestNames.current = names;
  const key = serviceId ?? "";
  const [restored] = useState(() => serviceDrafts.get(key)?.state.value);
  const editing = useMemo(
    () =>
      new Editing(
        initial,
        (edit) => {
          const request = { ...edit, stored: serviceId ? initial : undefined };
          return call("SpecEditor/Translate", { ...request, ...namesInText(JSON.stringify(request), latestNames.current) });
        },
        restored,
      ),
    [],
  );
  useEffect(() => editing.retry(), [names]); // they are loaded again after each reconnect
  const state = useCell(editing.state);
  const deploying = useAction();
  if (!state.shown.fields) return <Pending error={state.drafts["spec"]?.error} />;

  const { spec, warnings } = state.shown;
  const invalid = firstInvalid(state);
  function onType(source: string, typed: string[]) {
    deploying.forgetError();
    editing.type(source, typed);
    serviceDrafts.set(key, { base: initial, state: editing.state });
  }
  async function deploy() {
    const settled = await editing.settled();
    if (firstInvalid(settled)) return;
    await onDeploy(settled.shown.spec);
    serviceDrafts.delete(key);
  }
  return (
    <>
      {restored && <p class="note busy">This is your unsent draft. Cancel discards it.</p>}
      <div class="editor">
        <Card title="Form">
          <SpecForm state={state} names={names} isUpdate={serviceId !== undefined} onType={onType} />
        </Card>
        <div class="stack">
          <FileView state={state} onType={onType} />
          <LineView state={state} onType={onType} />
        </div>
      </div>
      <div class="card deploy">
        <ErrorNote error={deploying.error} />
        <div class="heading">
          {invalid ? <State tone="bad">Correct {invalid} first.</State> : <Plan spec={spec} serviceId={serviceId} warnings={warnings} />}
          <div class="actions">
            <a class="button" href={pathTo("services", serviceId)} onClick={() => serviceDrafts.delete(key)}>
              Cancel
            </a>
            <button
              class="primary"
              disabled={Boolean(invalid ?? lackOf(spec))}
              aria-disabled={deploying.isBusy}
              onClick={() => deploying.run(deploy)}
            >
              Deploy
            </button>
          </div>
        </div>
      </div>
    </>
  );
}

function firstInvalid({ shown, drafts }: EditorState): string | undefined {
  const view = ["file", "line"].find((source) => drafts[source]?.error);
  const field = SETTINGS.find((setting) => applies(setting, shown.spec) && drafts[setting.flag]?.error);
  return view ? `the ${view}` : field && `the field "${field.label}"`;
}

function FileView({ state: { shown, drafts }, onType }: ViewProps) {
  const loading = useAction();
  const text = drafts["file"]?.typed[0] ?? writeSpecFile(shown.spec);
  const type = (typed: string) => onType("file", [typed]);
  const load = async (file: File) => type(decodeFile(await readFile(file, MAX_SPEC_BYTES)));
  const actions = (
    <>
      <FileButton label="Load" onFile={(file) => loading.run(() => load(file))} />
      <button onClick={() => saveFile(`${shown.spec.annotations?.name ?? "service"}.json`, text)}>Download</button>
    </>
  );
  return (
    <Card title="File" actions={actions}>
      <ErrorNote error={loading.error} />
      <Source label="Spec as JSON" text={text} error={drafts["file"]?.error} onType={type} />
    </Card>
  );
}

function LineView({ state: { shown, drafts }, onType }: ViewProps) {
  const omitted = differences(shown.command_line_spec, shown.spec);
  const text = drafts["line"]?.typed[0] ?? shown.command_line ?? "";
  return (
    <Card title="Command line" actions={<CopyButton text={text} />}>
      <Source label="swarmctl line" text={text} error={drafts["line"]?.error} onType={(typed) => onType("line", [typed])} />
      {omitted.length > 0 && (
        <p class="note warning">
          <State tone="warning">The command line omits {omitted.join(", ")}. Deploy sends the file.</State>
        </p>
      )}
    </Card>
  );
}

function Source({ label, text, error, onType }: { label: string; text: string; error?: string; onType: (text: string) => void }) {
  return (
    <>
      <textarea
        class="source"
        aria-label={label}
        aria-invalid={error !== undefined}
        spellcheck={false}
        autoCapitalize="none"
        value={text}
        onInput={(event) => onType(event.currentTarget.value)}
      />
      <ErrorNote error={error} />
    </>
  );
}

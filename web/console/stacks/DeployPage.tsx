import type { RefObject } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { decodeFile } from "../api/bytes";
import { call } from "../api/client";
import { messageOf, Refused } from "../api/errors";
import { newDrafts } from "../editor/drafts";
import { goTo, pathTo } from "../frame/route";
import { useAction } from "../parts/action";
import { FileButton, readFile } from "../parts/Files";
import { Check, Entries, Field } from "../parts/Form";
import { Card, Page } from "../parts/Layout";
import { ErrorNote, Pending, State } from "../parts/State";
import { counted } from "../text/format";
import { useRights } from "../users/permissions";
import { draftOf, withFile } from "./kept";
import { stackOfRole } from "./names";
import { OtherFiles } from "./OtherFiles";
import { PlanView } from "./PlanView";
import { ProblemList } from "./ProblemList";
import { rangeOfLine, type Source } from "./problems";
import { canDeploy, cautionsOf, deploy, type Draft, MAX_BYTES, review, type Review } from "./review";

export function DeployPage({ name }: { name?: string }) {
  const rights = useRights();
  if (!rights.hasAnywhere("OPERATOR"))
    return (
      <Page title="Deploy a stack">
        <p>Deploying a stack needs the operator role. An administrator can grant it.</p>
      </Page>
    );
  if (name) return <EditPage name={name} />;
  return (
    <Page title="Deploy a stack">
      <DeployForm name={stackOfRole(rights.neededLabels("OPERATOR"))} cancelPath={pathTo("stacks")} />
    </Page>
  );
}

const drafts = newDrafts<Draft>();

interface Opened {
  draft?: Draft;
  whyEmpty?: string;
}

function EditPage({ name }: { name: string }) {
  const cancelPath = pathTo("stacks", name);
  const [opened, setOpened] = useState<Opened | undefined>(drafts.has(cancelPath) ? {} : undefined);
  useEffect(() => {
    if (!opened) void open(name).then(setOpened);
  }, []);
  return (
    <Page title={`Edit ${name}`}>
      {opened?.whyEmpty && (
        <p class="note" role="status">
          <State tone="warning">{opened.whyEmpty}</State>
        </p>
      )}
      {opened ? <DeployForm name={name} cancelPath={cancelPath} initial={opened.draft} /> : <Pending />}
    </Page>
  );
}

async function open(name: string): Promise<Opened> {
  try {
    const response = await call("Stacks/GetSource", { name });
    if (!response.binds_directories) return { draft: draftOf(name, response) };
    return { whyEmpty: "The stack binds directories of a node, so edit its files there, and use swarmctl stack deploy." };
  } catch (error) {
    const isMissing = error instanceof Refused && error.code === "NotFound";
    return { whyEmpty: `${isMissing ? "The stack has kept no files" : `The files cannot be loaded: ${messageOf(error)}`}. Paste them.` };
  }
}

// The text may contain secrets, so it exists only in memory, and autocomplete="off" keeps it out of the browser's saved sessions.
function DeployForm({ name, cancelPath, initial }: { name: string; cancelPath: string; initial?: Draft }) {
  const [first] = useState(drafts.get(cancelPath) ?? initial);
  const kept = useRef(first?.kept);
  const form = useRef<HTMLFormElement>(null);
  const result = useRef<HTMLDivElement>(null);
  const areas = { text: useRef<HTMLTextAreaElement>(null), variables: useRef<HTMLTextAreaElement>(null) };
  const action = useAction();
  const [reviewed, setReviewed] = useState<Review>();
  const [draft, setDraft] = useState<Draft>();
  const current = reviewed && JSON.stringify(reviewed.draft) === JSON.stringify(draft) ? reviewed : undefined;
  useEffect(() => {
    if (current) result.current?.focus();
  }, [reviewed]);
  useLayoutEffect(() => {
    for (const [field, value] of Object.entries({ ...first })) {
      Object.assign(form.current?.elements.namedItem(field) ?? {}, typeof value === "boolean" ? { checked: value } : { value });
    }
  }, []);

  function read(): Draft {
    const entries = new Entries(form.current ?? undefined);
    const [name, text, variables, profiles] = [
      entries.text("name"),
      entries.text("text"),
      entries.text("variables"),
      entries.text("profiles"),
    ];
    const typed = { name, text, variables, profiles, owner: entries.text("owner"), prune: entries.has("prune"), kept: kept.current };
    setDraft(typed);
    drafts.set(cancelPath, typed);
    return typed;
  }
  function onInput() {
    action.forgetError();
    read();
  }
  // The event then reaches the form.
  function editFile(path: string, text: string) {
    kept.current &&= { ...kept.current, source: withFile(kept.current.source, path, text) };
  }
  function plan(event: Event) {
    event.preventDefault();
    action.run(async () => {
      setReviewed(undefined);
      setReviewed(await review(call, read()));
    });
  }
  async function start(seen: Review) {
    const replacement = await deploy(call, seen);
    if (replacement) {
      setReviewed(replacement);
      return;
    }
    drafts.delete(cancelPath);
    if (form.current) goTo("stacks", seen.stack?.name);
  }
  const isReady = current && canDeploy(current);
  return (
    <form ref={form} class="stack" autoComplete="off" onInput={onInput} onSubmit={plan}>
      <div class="compose">
        <SourceCard title="Compose file" source="text" area={areas.text} onLoad={onInput} placeholder={EXAMPLE} />
        <div class="stack">
          <Card title="Options">
            <Field label="Name" name="name" initial={name} hint="An existing stack of this name is updated." />
            <Field label="Profiles" name="profiles" hint="Separated by commas." isOptional />
            <Field label="Owner" name="owner" hint="A team's label, for a new stack. By default that of your role." isOptional />
            <Check label="Prune: remove services that are not in the file" name="prune" />
          </Card>
          <SourceCard
            title="Variables"
            source="variables"
            area={areas.variables}
            onLoad={onInput}
            placeholder="KEY=VALUE, as in a .env file"
          />
          {first?.kept && <OtherFiles source={first.kept.source} onEdit={editFile} />}
        </div>
      </div>
      {reviewed && (
        <div ref={result} class="stack review" tabIndex={-1}>
          {reviewed.problems.length > 0 && (
            <ProblemList problems={reviewed.problems} onShow={(source, line) => selectLine(areas[source].current, line)} />
          )}
          {current?.plan && <PlanView name={current.stack?.name} plan={current.plan} />}
        </div>
      )}
      <div class="card deploy">
        <ErrorNote error={action.error} />
        <div class="heading">
          <div class="plan" role="status">
            {action.isBusy ? <State tone="busy">{reviewed ? "Deploying…" : "Planning…"}</State> : <Verdict current={current} />}
          </div>
          <div class="actions">
            <a class="button" href={cancelPath} onClick={() => drafts.delete(cancelPath)}>
              Cancel
            </a>
            <button class={isReady ? undefined : "primary"} aria-disabled={action.isBusy}>
              Plan
            </button>
            <button
              type="button"
              class={isReady ? "primary" : undefined}
              disabled={!isReady}
              aria-disabled={action.isBusy}
              onClick={() => current && action.run(() => start(current))}
            >
              Deploy
            </button>
          </div>
        </div>
      </div>
    </form>
  );
}

const EXAMPLE = 'services:\n  web:\n    image: nginx:alpine\n    ports: ["8080:80"]';

function Verdict({ current }: { current?: Review }) {
  if (!current) return <State tone="idle">Plan shows what would change. It changes nothing.</State>;
  const errors = current.problems.filter(({ isError }) => isError).length;
  if (errors > 0) return <State tone="bad">Correct {counted(errors, "error")}, then plan again.</State>;
  if (current.isReplacement)
    return <State tone="warning">Nothing was deployed, because the cluster has changed. Review the new plan.</State>;
  const cautions = cautionsOf(current);
  return <State tone={cautions ? "warning" : "good"}>Ready to deploy{cautions && `, with ${cautions}`}.</State>;
}

interface SourceProps {
  title: string;
  source: Source;
  placeholder: string;
  area: RefObject<HTMLTextAreaElement | null>;
  onLoad: () => void;
}

function SourceCard({ title, source, placeholder, area, onLoad }: SourceProps) {
  const loading = useAction();
  async function load(file: File) {
    const text = decodeFile(await readFile(file, MAX_BYTES[source]));
    if (area.current) area.current.value = text;
    onLoad();
  }
  const label = source === "text" ? "Load a file" : "Load a .env file";
  return (
    <Card title={title} actions={<FileButton label={label} onFile={(file) => loading.run(() => load(file))} />}>
      <ErrorNote error={loading.error} />
      <textarea
        ref={area}
        class="source"
        name={source}
        aria-label={source === "text" ? "Compose file as YAML" : "Variables as KEY=VALUE"}
        placeholder={placeholder}
        required={source === "text"}
        wrap="off"
        spellcheck={false}
        autoCapitalize="none"
        autoComplete="off"
      />
    </Card>
  );
}

function selectLine(area: HTMLTextAreaElement | null, line: number): void {
  if (!area) return;
  area.focus();
  area.setSelectionRange(...rangeOfLine(area.value, line));
  area.scrollTo(0, (line - 1) * parseFloat(getComputedStyle(area).lineHeight) - area.clientHeight / 2);
}

import { useEffect, useRef, useState } from "preact/hooks";
import { call } from "../api/client";
import { newDrafts } from "../editor/drafts";
import { goTo } from "../frame/route";
import type { Editor } from "../libraries/editor";
import { useAction } from "../parts/action";
import { Check, Entries, Field } from "../parts/Form";
import { Card } from "../parts/Layout";
import { DeployBar } from "./DeployBar";
import { withFile } from "./kept";
import { OtherFiles } from "./OtherFiles";
import { PlanView } from "./PlanView";
import { ProblemList } from "./ProblemList";
import { type Problem } from "./problems";
import { check, deploy, type Draft, review, type Review } from "./review";
import { SourceCard } from "./SourceCard";

const TYPING_PAUSE_MS = 600;

/** By the address to which Cancel leads. */
export const stackDrafts = newDrafts<Draft>();

// The text may contain secrets, so it exists only in memory, and autocomplete="off" keeps it out of the browser's saved sessions.
export function DeployForm({ name, cancelPath, initial }: { name: string; cancelPath: string; initial?: Draft }) {
  const [first] = useState<Draft>(stackDrafts.get(cancelPath) ?? initial ?? { name, text: "", variables: "", profiles: "", prune: false });
  const [draft, setDraft] = useState(first);
  const latest = useRef(draft);
  const form = useRef<HTMLFormElement>(null);
  const result = useRef<HTMLDivElement>(null);
  const editors = { text: useRef<Editor>(null), variables: useRef<Editor>(null) };
  const action = useAction();
  const [reviewed, setReviewed] = useState<Review>();
  const current = reviewed?.draft === draft ? reviewed : undefined;
  const whileTyping = useProblemsWhileTyping(draft);
  const problems = current?.problems ?? whileTyping;
  useEffect(() => {
    if (current) result.current?.focus();
  }, [reviewed]);

  function change(changes: Partial<Draft>) {
    action.forgetError();
    latest.current = { ...latest.current, ...changes };
    setDraft(latest.current);
    stackDrafts.set(cancelPath, latest.current);
  }
  function readOptions() {
    const entries = new Entries(form.current ?? undefined);
    const [name, profiles, owner] = [entries.text("name"), entries.text("profiles"), entries.text("owner")];
    change({ name, profiles, owner, prune: entries.has("prune"), updatesImages: entries.has("images") });
  }
  function editFile(path: string, text: string) {
    const { kept } = latest.current;
    if (kept) change({ kept: { ...kept, source: withFile(kept.source, path, text) } });
  }
  function plan(event: Event) {
    event.preventDefault();
    action.run(async () => {
      setReviewed(undefined);
      setReviewed(await review(call, latest.current));
    });
  }
  async function start(seen: Review) {
    const replacement = await deploy(call, seen);
    if (replacement) {
      setReviewed(replacement);
      return;
    }
    stackDrafts.delete(cancelPath);
    if (form.current) goTo("stacks", seen.stack?.name);
  }
  const shared = { draft, problems, onChange: change };
  return (
    <form ref={form} class="stack" autoComplete="off" onSubmit={plan}>
      <div class="compose">
        <SourceCard source="text" editorRef={editors.text} {...shared} />
        <div class="stack">
          <div onInput={readOptions}>
            <Options initial={first} />
          </div>
          <SourceCard source="variables" editorRef={editors.variables} {...shared} />
          {draft.kept && <OtherFiles source={draft.kept.source} problems={problems} onEdit={editFile} />}
        </div>
      </div>
      <div ref={result} class="stack review" tabIndex={-1}>
        {problems.length > 0 && <ProblemList problems={problems} onShow={(source, line) => editors[source].current?.selectLine(line)} />}
        {current?.plan && <PlanView name={current.stack?.name} plan={current.plan} />}
      </div>
      <DeployBar action={action} current={current} problems={problems} verb="Deploy" deploy={start}>
        <a class="button" href={cancelPath} onClick={() => stackDrafts.delete(cancelPath)}>
          Cancel
        </a>
      </DeployBar>
    </form>
  );
}

/** What a manager finds in the files, as of the last pause in typing. */
function useProblemsWhileTyping(draft: Draft): Problem[] {
  const [problems, setProblems] = useState<Problem[]>([]);
  useEffect(() => {
    let isCurrent = true;
    const timer = setTimeout(() => void check(call, draft).then((found) => isCurrent && setProblems(found)), TYPING_PAUSE_MS);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [draft]);
  return problems;
}

function Options({ initial }: { initial: Draft }) {
  return (
    <Card title="Options">
      <Field label="Name" name="name" initial={initial.name} hint="An existing stack of this name is updated." />
      <Field label="Profiles" name="profiles" initial={initial.profiles} hint="Separated by commas." isOptional />
      {!initial.kept && (
        <Field label="Owner" name="owner" initial={initial.owner} hint="A team's label. By default that of your role." isOptional />
      )}
      <Check label="Update images whose tag was pushed again" name="images" initial={initial.updatesImages} />
      <Check label="Prune: remove services that are not in the file" name="prune" initial={initial.prune} />
    </Card>
  );
}

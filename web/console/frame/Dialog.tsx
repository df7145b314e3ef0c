import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { Cell, useCell } from "../api/cell";
import { token } from "../api/client";
import { Command, swarmctl } from "../parts/Command";
import { type Entries, Form } from "../parts/Form";
import { announce } from "./Announcement";
import { route } from "./route";

interface Question {
  title: string;
  body: ComponentChildren;
  command?: string;
  submit: string;
  isDangerous?: boolean;
  run: (entries: Entries) => Promise<unknown>;
  /** What is announced afterwards. */
  done: string | (() => string);
}

// The dialog lives outside the page, whose rows move and vanish while it is open.
const question = new Cell<Question | undefined>(undefined);
const dismiss = () => question.set(undefined);
route.follow(dismiss);
token.follow(dismiss);

/** Confirms a change in a dialog, and applies it. */
export const ask = (asked: Question): void => question.set(asked);

/** Confirms, then does what `swarmctl NOUN remove NAME` does. */
export function askToRemove(noun: string, name: string, consequence: Question["body"], run: Question["run"], group = [noun]): void {
  ask({
    title: `Remove the ${noun} ${name}?`,
    body: <p>{consequence}</p>,
    command: swarmctl(...group, "remove", name),
    submit: "Remove",
    isDangerous: true,
    run,
    done: `Removed ${name}.`,
  });
}

export function Dialog() {
  const asked = useCell(question);
  return asked ? <OpenDialog {...asked} /> : null;
}

function OpenDialog({ title, body, command, submit, isDangerous, run, done }: Question) {
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => dialog.current?.showModal(), []);
  function close() {
    if (!dialog.current) return;
    dialog.current.close(); // gives the focus back
    dismiss();
  }
  async function confirm(entries: Entries) {
    await run(entries);
    close();
    announce(typeof done === "string" ? done : done());
  }
  return (
    <dialog ref={dialog} aria-label={title} onCancel={close}>
      <h2>{title}</h2>
      <Form submit={submit} isDangerous={isDangerous} onSubmit={confirm} onCancel={close}>
        {body}
        {command && <Command line={command} />}
      </Form>
    </dialog>
  );
}

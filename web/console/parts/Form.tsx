import type { ComponentChildren } from "preact";
import { useId } from "preact/hooks";
import { fail } from "../api/errors";
import { labelsOf } from "../text/pairs";
import { useAction } from "./action";
import { ErrorNote } from "./State";

/** What was typed into a form. */
export class Entries extends FormData {
  text(name: string): string {
    const value = this.get(name);
    return typeof value === "string" ? value : "";
  }

  labels() {
    return labelsOf(this.text("labels").split("\n"));
  }

  newPassword(): string {
    return this.text("password") === this.text("again") ? this.text("password") : fail("The passwords do not match.");
  }
}

interface FormProps {
  submit: string;
  isDangerous?: boolean;
  onSubmit: (entries: Entries) => Promise<unknown>;
  onCancel?: () => void;
  children?: ComponentChildren;
}

export function Form({ submit, isDangerous, onSubmit, onCancel, children }: FormProps) {
  const action = useAction();
  function send(event: Event) {
    event.preventDefault();
    const entries = new Entries(event.currentTarget as HTMLFormElement);
    action.run(() => onSubmit(entries));
  }
  return (
    <form class="stack" onSubmit={send}>
      {children}
      <ErrorNote error={action.error} />
      <div class="actions">
        {onCancel && (
          <button type="button" onClick={onCancel}>
            Cancel
          </button>
        )}
        <button class={isDangerous ? "danger" : "primary"} aria-disabled={action.isBusy}>
          {submit}
        </button>
      </div>
    </form>
  );
}

interface FieldProps {
  label: string;
  name: string;
  type?: "password" | "file" | "lines";
  options?: string[];
  initial?: string;
  hint?: string;
  autoComplete?: string;
  isOptional?: boolean;
}

export function Field({ label, name, type, options, initial, hint, autoComplete = "off", isOptional }: FieldProps) {
  const id = useId();
  const common = { id, name, autoComplete, required: !isOptional, spellcheck: false, "aria-describedby": hint && `${id}-hint` };
  function control() {
    if (options)
      return (
        <select {...common}>
          {options.map((option) => (
            <option key={option} selected={option === initial}>
              {option}
            </option>
          ))}
        </select>
      );
    if (type === "lines") return <textarea {...common} rows={3} defaultValue={initial} />;
    return type ? <input {...common} type={type} /> : <input {...common} autoCapitalize="none" defaultValue={initial} />;
  }
  return (
    <div class="field">
      <label for={id}>{label}</label>
      {control()}
      {hint && <small id={`${id}-hint`}>{hint}</small>}
    </div>
  );
}

export function Check({ label, name, initial }: { label: string; name: string; initial?: boolean }) {
  return (
    <label class="check">
      <input type="checkbox" name={name} defaultChecked={initial} />
      {label}
    </label>
  );
}

export function LabelsField({ initial }: { initial: string[] }) {
  return <Field label="Labels" name="labels" type="lines" initial={initial.join("\n")} hint="One KEY=VALUE per line." isOptional />;
}

export function NewPasswordFields() {
  return (
    <>
      <Field label="New password" name="password" type="password" autoComplete="new-password" />
      <Field label="Repeat the password" name="again" type="password" autoComplete="new-password" />
    </>
  );
}

interface ChoiceProps<T> {
  label: string;
  value: T;
  options: (readonly [value: T, text: string])[];
  onChange: (value: T) => void;
}

export function Choice<T extends string>({ label, value, options, onChange }: ChoiceProps<T>) {
  return (
    <select aria-label={label} value={value} onChange={(event) => onChange(event.currentTarget.value as T)}>
      {options.map(([option, text]) => (
        <option key={option} value={option}>
          {text}
        </option>
      ))}
    </select>
  );
}

const MAX_SEARCH_LENGTH = 256;

export function Search({ label, value, onChange }: { label: string; value: string; onChange: (value: string) => void }) {
  return (
    <input
      type="search"
      aria-label={label}
      placeholder="Search"
      maxLength={MAX_SEARCH_LENGTH}
      value={value}
      onInput={(event) => onChange(event.currentTarget.value)}
    />
  );
}

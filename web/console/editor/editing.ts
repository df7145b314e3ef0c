// The state of the editor: one spec, and the text that was typed into its views. A manager translates that text.
import type { ServiceSpec, TranslateRequest, TranslateResponse } from "@contracts";
import { Cell } from "../api/cell";
import { fail, messageOf } from "../api/errors";
import { bytes } from "../text/format";
import { readSpecFile } from "./specFile";

export const MAX_SPEC_BYTES = 1024 * 1024;

// The source that only translates the current spec again.
const SPEC = "spec";

interface Draft {
  typed: string[];
  error?: string;
  /** The spec before the first keystroke. Each keystroke starts from it, so half-typed text loses nothing. */
  base?: ServiceSpec;
}

export interface EditorState {
  /** The last valid spec in all its forms. It has no fields until the first response. */
  shown: TranslateResponse & { spec: ServiceSpec };
  /** By their source: "file", "line", or the flag of a field. A view without a draft shows the spec. */
  drafts: Partial<Record<string, Draft>>;
}

const isField = (source: string) => source.startsWith("--");

/** Sends one request at a time, each based on the result of the previous one. A response never replaces newer typed text. */
export class Editing {
  readonly state: Cell<EditorState>;
  readonly #translate: (request: TranslateRequest) => Promise<TranslateResponse>;
  /** The sources whose text has not been sent, oldest first. */
  readonly #unsent = new Set<string>();
  #running?: Promise<void>;

  constructor(spec: ServiceSpec, translate: (request: TranslateRequest) => Promise<TranslateResponse>, restored?: EditorState) {
    this.state = new Cell<EditorState>(restored ?? { shown: { spec }, drafts: {} });
    this.#translate = translate;
  }

  type(source: string, typed: string[]): void {
    this.#update(source, { typed });
    this.#send(source);
  }

  /** Translates the spec and all invalid text again, because a manager or a missing name may have become available. */
  retry(): void {
    const invalid = Object.entries(this.state.value.drafts).filter(([, draft]) => draft?.error);
    // Fields come first: once one becomes valid, the file and the line keep only text that is still unsent.
    const sources = invalid.map(([source]) => source).sort((one, other) => Number(isField(other)) - Number(isField(one)));
    for (const source of [SPEC, ...sources]) this.#send(source);
  }

  /** Resolves when all typed text has been translated. */
  async settled(): Promise<EditorState> {
    await this.#running;
    return this.state.value;
  }

  #update(source: string, change: Partial<Draft>): void {
    const { shown, drafts } = this.state.value;
    this.state.set({ shown, drafts: { ...drafts, [source]: { typed: [], ...drafts[source], ...change } } });
  }

  #send(source: string): void {
    this.#unsent.delete(source);
    this.#unsent.add(source);
    this.#running ??= this.#run();
  }

  async #run(): Promise<void> {
    for (const source of this.#unsent) {
      this.#unsent.delete(source);
      await this.#apply(source).catch((error: unknown) => this.#update(source, { error: messageOf(error) }));
    }
    this.#running = undefined;
  }

  async #apply(source: string): Promise<void> {
    const { shown, drafts } = this.state.value;
    const { typed = [], base = shown.spec } = drafts[source] ?? {};
    const response = await this.#translate(requestFor(source, typed, base));
    if (response.error) fail(response.error);

    const kept: EditorState["drafts"] = {};
    for (const [other, draft = { typed: [] }] of Object.entries(this.state.value.drafts)) {
      if (other === SPEC) continue;
      if (other === source) kept[other] = { typed: draft.typed, base };
      else if (source === SPEC) kept[other] = draft;
      // An invalid field stays invalid while other fields change.
      else if (this.#unsent.has(other) || (draft.error && isField(other) && isField(source))) kept[other] = { ...draft, base: undefined };
    }
    this.state.set({ shown: { spec: base, ...response }, drafts: kept });
  }
}

function requestFor(source: string, typed: string[], spec: ServiceSpec): TranslateRequest {
  const text = typed.join("");
  if (text.length > MAX_SPEC_BYTES) fail(`The text is longer than the limit of ${bytes(MAX_SPEC_BYTES)}.`);
  if (source === "file") return { spec: readSpecFile(text) };
  if (source === "line") return { spec, command_line: text };
  return source === SPEC ? { spec } : { spec, field: { flag: source, values: typed } };
}

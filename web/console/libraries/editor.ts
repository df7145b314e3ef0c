// CodeMirror, set up for compose files and the files beside them.
import { defaultKeymap, history, historyKeymap } from "@codemirror/commands";
import { yaml } from "@codemirror/lang-yaml";
import { bracketMatching, HighlightStyle, syntaxHighlighting } from "@codemirror/language";
import { type Diagnostic, lintGutter, setDiagnostics } from "@codemirror/lint";
import { searchKeymap } from "@codemirror/search";
import { drawSelection, EditorView, highlightSpecialChars, keymap, lineNumbers, placeholder } from "@codemirror/view";
import { tags } from "@lezer/highlight";

export interface EditorOptions {
  text: string;
  /** The name for screen readers. */
  label: string;
  example?: string;
  isYaml: boolean;
  onChange: (text: string) => void;
}

export interface LineNote {
  /** Counted from 1. */
  line?: number;
  isError: boolean;
  message: string;
}

// The colors are in parts/code.css, for both themes.
const HIGHLIGHTS = HighlightStyle.define([
  { tag: tags.propertyName, class: "code-key" },
  { tag: tags.string, class: "code-string" },
  { tag: [tags.labelName, tags.typeName], class: "code-anchor" },
  { tag: [tags.comment, tags.meta, tags.punctuation], class: "code-quiet" },
]);

export class Editor {
  readonly #view: EditorView;

  constructor(parent: HTMLElement, { text, label, example = "", isYaml, onChange }: EditorOptions) {
    const extensions = [
      lineNumbers(),
      lintGutter(),
      history(),
      drawSelection(),
      highlightSpecialChars(),
      placeholder(example),
      keymap.of([...defaultKeymap, ...historyKeymap, ...searchKeymap]), // Tab is not among them, so it leaves the editor
      isYaml ? [yaml(), syntaxHighlighting(HIGHLIGHTS), bracketMatching()] : [],
      EditorView.contentAttributes.of({ "aria-label": label, tabindex: "0" }),
      EditorView.updateListener.of((update) => {
        if (update.docChanged) onChange(update.state.doc.toString());
      }),
    ];
    this.#view = new EditorView({ parent, doc: text, extensions });
  }

  /** The user can undo it. */
  replaceText(text: string): void {
    this.#view.dispatch({ changes: { from: 0, to: this.#view.state.doc.length, insert: text } });
  }

  /** Underlines the lines, marks them in the margin, and shows the messages on hover. */
  annotate(notes: LineNote[]): void {
    const diagnostics = notes.flatMap(({ line, isError, message }): Diagnostic[] => {
      if (!line) return [];
      const { from, to, text } = this.#lineAt(line);
      const indent = text.length - text.trimStart().length;
      return [{ from: from + indent, to, severity: isError ? "error" : "warning", message }];
    });
    this.#view.dispatch(setDiagnostics(this.#view.state, diagnostics));
  }

  selectLine(line: number): void {
    const { from, to } = this.#lineAt(line);
    this.#view.dispatch({ selection: { anchor: from, head: to }, effects: EditorView.scrollIntoView(from, { y: "center" }) });
    this.#view.focus();
  }

  destroy(): void {
    this.#view.destroy();
  }

  // A parser reports an unexpected end at the line after the last.
  #lineAt(line: number) {
    const { doc } = this.#view.state;
    return doc.line(Math.min(line, doc.lines));
  }
}

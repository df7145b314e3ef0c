import type { RefObject } from "preact";
import { useEffect, useLayoutEffect, useRef } from "preact/hooks";
import type { Editor, EditorOptions, LineNote } from "../libraries/editor";
import { useLibrary } from "../libraries/load";
import { Pending } from "./State";

interface Props extends EditorOptions {
  notes?: LineNote[];
  /** Receives the editor once its library has loaded. */
  editorRef?: RefObject<Editor | null>;
}

/** An editor with line numbers and highlighting. It takes `text` once, and owns it from then on. */
export function CodeEditor({ notes = [], editorRef, ...options }: Props) {
  const { library, error } = useLibrary("editor");
  const place = useRef<HTMLDivElement>(null);
  const ownRef = useRef<Editor>(null);
  const editor = editorRef ?? ownRef;
  const latest = useRef(options);
  latest.current = options;

  useLayoutEffect(() => {
    if (!library || !place.current) return;
    const made = new library.Editor(place.current, { ...options, onChange: (text) => latest.current.onChange(text) });
    editor.current = made;
    return () => {
      editor.current = null;
      made.destroy();
    };
  }, [library]);
  useEffect(() => editor.current?.annotate(notes), [library, JSON.stringify(notes)]);
  return library ? <div ref={place} class="code" /> : <Pending error={error} />;
}

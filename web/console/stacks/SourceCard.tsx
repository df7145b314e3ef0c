import type { RefObject } from "preact";
import { decodeFile } from "../api/bytes";
import type { Editor } from "../libraries/editor";
import { useAction } from "../parts/action";
import { CodeEditor } from "../parts/CodeEditor";
import { FileButton, readFile, saveFile } from "../parts/Files";
import { Card } from "../parts/Layout";
import { ErrorNote } from "../parts/State";
import type { Problem, Source } from "./problems";
import { type Draft, MAX_BYTES } from "./review";

const SOURCES = {
  text: {
    title: "Compose file",
    label: "Compose file as YAML",
    file: "compose.yaml",
    load: "Load a file",
    example: 'services:\n  web:\n    image: nginx:alpine\n    ports: ["8080:80"]',
  },
  variables: { title: "Variables", label: "Variables as KEY=VALUE", file: "", load: "Load a .env file", example: "KEY=VALUE" },
};

interface Props {
  source: Source;
  draft: Draft;
  problems: Problem[];
  editorRef: RefObject<Editor | null>;
  onChange: (changes: Partial<Draft>) => void;
}

export function SourceCard({ source, draft, problems, editorRef, onChange }: Props) {
  const { title, label, file, load, example } = SOURCES[source];
  const loading = useAction();
  async function replace(chosen: File) {
    const text = decodeFile(await readFile(chosen, MAX_BYTES[source]));
    onChange({ [source]: text });
    editorRef.current?.replaceText(text);
  }
  const actions = (
    <>
      <FileButton label={load} onFile={(chosen) => loading.run(() => replace(chosen))} />
      {file && (
        <button type="button" onClick={() => saveFile(file, draft[source])}>
          Download
        </button>
      )}
    </>
  );
  return (
    <Card title={title} actions={actions}>
      <ErrorNote error={loading.error} />
      <CodeEditor
        editorRef={editorRef}
        text={draft[source]}
        label={label}
        example={example}
        isYaml={source === "text"}
        notes={problems.filter((problem) => problem.source === source && !problem.file)}
        onChange={(text) => onChange({ [source]: text })}
      />
    </Card>
  );
}

import type { StackSource } from "@contracts";
import { useState } from "preact/hooks";
import { CodeEditor } from "../parts/CodeEditor";
import { Card } from "../parts/Layout";
import { visible } from "../text/format";
import { otherFilesOf, textOf } from "./kept";
import type { Problem } from "./problems";

interface Props {
  source: StackSource;
  problems: Problem[];
  onEdit: (path: string, text: string) => void;
}

/** The files that the compose file reads. They may be secrets, so each is closed at first. */
export function OtherFiles({ source, ...rest }: Props) {
  const files = otherFilesOf(source);
  if (files.length === 0) return null;
  return (
    <Card title="Other files">
      {files.map(({ path = "", data }) => (
        <OtherFile key={path} path={path} data={data} {...rest} />
      ))}
    </Card>
  );
}

function OtherFile({ path, data, problems, onEdit }: Omit<Props, "source"> & { path: string; data?: string }) {
  const [isOpen, setOpen] = useState(false);
  const text = isOpen ? textOf(data) : "";
  return (
    <details onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>{visible(path)}</summary>
      {text === undefined && <p>It is not text in UTF-8, and stays as it is.</p>}
      {text !== undefined && isOpen && (
        <CodeEditor
          text={text}
          label={`Content of ${path}`}
          isYaml={/\.ya?ml$/i.test(path)}
          notes={problems.filter(({ file }) => file === path)}
          onChange={(edited) => onEdit(path, edited)}
        />
      )}
    </details>
  );
}

import type { StackSource } from "@contracts";
import { Card } from "../parts/Layout";
import { visible } from "../text/format";
import { otherFilesOf, textOf } from "./kept";

/** The files that the compose file reads. They may be secrets, so each is closed at first. */
export function OtherFiles({ source, onEdit }: { source: StackSource; onEdit: (path: string, text: string) => void }) {
  const files = otherFilesOf(source);
  if (files.length === 0) return null;
  return (
    <Card title="Other files">
      {files.map(({ path = "", data }) => {
        const text = textOf(data);
        return (
          <details key={path}>
            <summary>{visible(path)}</summary>
            {text === undefined ? (
              <p>It is not text in UTF-8, and stays as it is.</p>
            ) : (
              <textarea
                class="source"
                aria-label={`Content of ${path}`}
                defaultValue={text}
                onInput={(event) => onEdit(path, event.currentTarget.value)}
                wrap="off"
                spellcheck={false}
                autoCapitalize="none"
                autoComplete="off"
              />
            )}
          </details>
        );
      })}
    </Card>
  );
}

import type { FieldChange } from "@contracts";
import { counted, visible } from "../text/format";

/** The changed fields of a spec, with their values before and after. */
export function Diff({ changes = [], max = changes.length }: { changes?: FieldChange[]; max?: number }) {
  if (changes.length === 0) return null;
  return (
    <div class="diff">
      {changes.slice(0, max).map(({ field = "", file_key, from, to }) => (
        <div key={field}>
          <code>{visible(file_key ?? field)}</code>:{" "}
          {from === to ? (
            "changed"
          ) : (
            <>
              {from ? <del>{visible(from)}</del> : "(not set)"} → {to ? <ins>{visible(to)}</ins> : "(not set)"}
            </>
          )}
        </div>
      ))}
      {changes.length > max && <div>and {counted(changes.length - max, "more change")}</div>}
    </div>
  );
}

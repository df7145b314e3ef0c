import { announce } from "../frame/Announcement";
import { joinWords } from "../text/shell";

export const swarmctl = (...words: string[]): string => joinWords(["swarmctl", ...words]);

export function CopyButton({ text }: { text: string }) {
  async function copy() {
    try {
      await navigator.clipboard.writeText(text);
      announce("Copied.");
    } catch {
      announce("The browser denied access to the clipboard. Select the text and copy it.");
    }
  }
  return (
    <button type="button" onClick={() => void copy()}>
      Copy
    </button>
  );
}

/** The command line that does the same as the page. */
export function Command({ line }: { line: string }) {
  return (
    <div class="command">
      <code>{line}</code>
      <CopyButton text={line} />
    </div>
  );
}

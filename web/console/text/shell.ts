// Words of a POSIX shell.
import { fail } from "../api/errors";
import { visible } from "./format";

// A piece of a word: in single quotes, in $'…', in double quotes, behind a backslash, or plain.
const PIECE = /'([^']*)'|\$'((?:[^'\\]|\\.)*)'|"((?:[^"\\$`]|\\.)*)"|\\(.)|([^\s'"\\$`;&|<>()]+)/sy;
const ESCAPES: Record<string, string> = { n: "\n", r: "\r", t: "\t", e: "\x1b" };

export function quote(word: string): string {
  if (/^[\w@%+:,./-][\w@%+=:,./-]*$/.test(word)) return word;
  if (visible(word) === word) return `'${word.replaceAll("'", "'\\''")}'`;
  // A terminal obeys pasted control characters, even between quotes.
  return `$'${visible(word.replace(/['\\]/g, "\\$&").replace(/[\x80-\x9f]/g, (c) => `\\u00${c.charCodeAt(0).toString(16)}`))}'`;
}

export const joinWords = (words: string[]): string => words.map(quote).join(" ");

/** Splits a line as a shell does, and refuses variables, pipes and the like. */
export function splitWords(typed: string): string[] {
  const line = typed.replaceAll("\r\n", "\n");
  const words: string[] = [];
  let isInWord = false;
  for (let at = 0; at < line.length;) {
    if (line.startsWith("\\\n", at)) {
      at += 2;
    } else if (/\s/.test(line.charAt(at))) {
      isInWord = false;
      at++;
    } else {
      PIECE.lastIndex = at;
      const piece = PIECE.exec(line) ?? fail(whyNoPiece(line.charAt(at)));
      words.push((isInWord ? (words.pop() ?? "") : "") + unquote(piece));
      isInWord = true;
      at += piece[0].length;
    }
  }
  return words;
}

function unquote([, single, dollar, double, escaped, plain]: RegExpExecArray): string {
  const character = (_: string, code: string) =>
    code.length > 1 ? String.fromCharCode(parseInt(code.slice(1), 16)) : (ESCAPES[code] ?? code);
  return (
    single ??
    dollar?.replace(/\\(x[\da-f]{2}|u[\da-f]{4}|.)/gi, character) ??
    double?.replace(/\\(?:(["\\$`])|\n)/g, "$1") ??
    escaped ??
    plain ??
    ""
  );
}

function whyNoPiece(character: string): string {
  if (character === "'") return "A single quote is not closed.";
  if (character === '"') return "A double quote is not closed, or contains $ or `, which only a shell expands. Use single quotes.";
  return `Only a shell understands ${character} here. Put it in single quotes.`;
}

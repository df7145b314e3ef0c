// Quoting for a POSIX shell.
import { visible } from "./format";

function quote(word: string): string {
  if (/^[\w@%+:,./-][\w@%+=:,./-]*$/.test(word)) return word;
  if (visible(word) === word) return `'${word.replaceAll("'", "'\\''")}'`;
  // A terminal obeys pasted control characters, even between quotes.
  return `$'${visible(word.replace(/['\\]/g, "\\$&").replace(/[\x80-\x9f]/g, (c) => `\\u00${c.charCodeAt(0).toString(16)}`))}'`;
}

export const joinWords = (words: string[]): string => words.map(quote).join(" ");

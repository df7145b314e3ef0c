// A name, and a value in double quotes, in single quotes or bare. Any other line matches the last alternative.
const ENTRY = /^[ \t]*(?:export[ \t]+)?([\w.-]+)[ \t]*=[ \t]*(?:"((?:[^"\\]|\\.)*)"[ \t]*(?:#.*)?|'([^']*)'[ \t]*(?:#.*)?|(.*))$|^.+/gm;

const ESCAPES: Record<string, string> = { n: "\n", r: "\r", t: "\t" };

/** The variables of a .env file as NAME=VALUE. Other lines stay as they are, so that the form reports them. */
export function variablesOf(text: string): string[] {
  return [
    ...text
      .replace(/^\uFEFF/, "")
      .replace(/\r\n?/g, "\n")
      .matchAll(ENTRY),
  ].flatMap(([line, name, double, single, bare = ""]) => {
    if (!name) return /^\s*(#|$)/.test(line) ? [] : [line.trim()];
    const value =
      double?.replace(/\\([nrt"\\$])/g, (_, letter: string) => ESCAPES[letter] ?? letter) ?? single ?? bare.replace(/\s#.*/, "").trim();
    return [`${name}=${value}`];
  });
}

/** Protobuf's JSON leaves 0 out, and writes 64-bit numbers as strings. */
export type Count = number | string | undefined;

export const NOTHING = "–";
export const NANO = 1e9;
const BYTE_UNITS = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];
const TIME_UNITS = [
  ["d", 86_400],
  ["h", 3600],
  ["min", 60],
] as const;

export const numberOf = (value: Count): number => Number(value ?? 0);
export const count = (value: Count): string => String(value ?? 0).replace(/\B(?=(\d{3})+$)/g, ",");
export const counted = (value: Count, noun: string): string => `${count(value)} ${noun}${numberOf(value) === 1 ? "" : "s"}`;
export const outOf = (part: Count, whole: Count): string => `${count(part)} of ${count(whole)}`;

export const rounded = (value: number): string =>
  value >= 100 ? count(Math.round(value)) : String(Number(value.toFixed(value >= 1 ? 1 : 3)));

export const cores = (value: number): string => `${rounded(value)} ${rounded(value) === "1" ? "core" : "cores"}`;

export function bytes(value: Count): string {
  const power = Math.min(Math.floor(Math.log2(Math.max(numberOf(value), 1)) / 10), BYTE_UNITS.length - 1);
  return `${rounded(numberOf(value) / 1024 ** power)} ${BYTE_UNITS[power] ?? ""}`;
}

export const byteRate = (value: number): string => `${bytes(value)}/s`;

/** An absent measurement is not 0. */
export const measured = (value: number | undefined, format: (value: number) => string): string =>
  value === undefined ? NOTHING : format(value);

export function ago(seconds: number): string {
  const unit = TIME_UNITS.find(([, size]) => Math.abs(seconds) >= size);
  if (!unit) return "just now";
  const span = `${Math.floor(Math.abs(seconds) / unit[1])} ${unit[0]}`;
  return seconds < 0 ? `in ${span}` : `${span} ago`;
}

/** Turns the name of an enum's value into words. */
export const words = (name: string): string => name.toLowerCase().replaceAll("_", " ");

/** Spells out control characters, and those that turn the direction of text. */
export const visible = (text: string): string =>
  text.replace(/(?![\t\n])[\p{Cc}\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069]/gu, (character) => {
    const code = character.charCodeAt(0).toString(16);
    return code.length > 2 ? `\\u${code}` : `\\x${code.padStart(2, "0")}`;
  });

/** A hue for a name, the same on every page. The golden angle keeps those of web.1 and web.2 apart. */
export const hueOf = (name: string): number =>
  (name.split("").reduce((sum, letter) => (sum * 31 + letter.charCodeAt(0)) % 9973, 0) * 137.5) % 360;

/** For example "2 cores, 4 GiB". */
export const amounts = (nanoCpus?: string, memoryBytes?: string): string =>
  [nanoCpus && cores(numberOf(nanoCpus) / NANO), memoryBytes && bytes(memoryBytes)].filter(Boolean).join(", ") || NOTHING;

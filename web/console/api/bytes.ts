// Protobuf's JSON carries bytes as base64.
export type Bytes = Uint8Array<ArrayBuffer>;

const CHUNK_CHARACTERS = 8192; // a call takes a limited number of arguments

export const encodeText = (text: string): Bytes => new TextEncoder().encode(text);
export const decodeText = (bytes: Uint8Array): string => new TextDecoder().decode(bytes);

export function toBase64(bytes: Uint8Array): string {
  let binary = "";
  for (let at = 0; at < bytes.length; at += CHUNK_CHARACTERS) {
    binary += String.fromCharCode(...bytes.subarray(at, at + CHUNK_CHARACTERS));
  }
  return btoa(binary);
}

export function fromBase64(text = ""): Bytes {
  const binary = atob(text);
  const bytes = new Uint8Array(binary.length);
  for (let at = 0; at < bytes.length; at++) bytes[at] = binary.charCodeAt(at);
  return bytes;
}

/** Reads a text file as editors save it: UTF-8, or UTF-16 with a byte order mark. */
export function decodeFile(bytes: Uint8Array): string {
  // Without a byte order mark, UTF-16 shows by the zero half of its first character.
  const encoding = bytes[0] === 0xff || bytes[1] === 0 ? "utf-16le" : bytes[0] === 0xfe || bytes[0] === 0 ? "utf-16be" : "utf-8";
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    throw new Error("The file is not text in UTF-8 or UTF-16. Save it as UTF-8.");
  }
}

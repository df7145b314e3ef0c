// The files that a deployment has kept, as the editor shows them.
import type { GetStackSourceResponse, StackSource, StackSpec } from "@contracts";
import { decodeFile, encodeText, fromBase64, toBase64 } from "../api/bytes";
import type { Draft } from "./review";

/** The editor's first state. The first compose file is its text. */
export function draftOf(name: string, { number = "", source = {}, images, changed_jobs }: GetStackSourceResponse): Draft {
  const main = source.files?.find(({ path }) => path === source.compose_files?.[0]);
  return {
    name,
    text: decodeFile(fromBase64(main?.data)),
    variables: source.variables ?? "",
    profiles: source.profiles?.join(", ") ?? "",
    prune: false,
    kept: { stack: name, number, source, images, changedJobs: changed_jobs },
  };
}

/** Without the text, and without a .env file that is the variables. */
export const otherFilesOf = ({ files = [], compose_files, variables = "" }: StackSource = {}) =>
  files.filter(({ path, data }) => path !== compose_files?.[0] && !(path === ".env" && textOf(data) === variables));

/** Gives services the cluster's images that they had. After a rollback, the tags lead to the builds that were rolled back. */
export function withKeptImages(stack: StackSpec, images: Record<string, string> = {}): StackSpec {
  const copy = structuredClone(stack);
  for (const { spec } of copy.services ?? []) {
    const name = spec?.annotations?.labels?.["com.docker.stack.image"] ?? "";
    if (spec?.task?.container && Object.hasOwn(images, name)) spec.task.container.image = images[name];
  }
  return copy;
}

/** A file's content; undefined if it is not text. */
export function textOf(data?: string): string | undefined {
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(fromBase64(data));
  } catch {
    return undefined;
  }
}

/** Only a file that was typed in is encoded again, so the others keep their bytes, and their tasks do not restart. */
export function withFile(source: StackSource, path: string, text: string): StackSource {
  return { ...source, files: source.files?.map((file) => (file.path === path ? { ...file, data: toBase64(encodeText(text)) } : file)) };
}

import type { ConnectionRequest } from "@contracts";
import { type Bytes, decodeText } from "../api/bytes";
import { loadLibrary } from "../libraries/load";
import { readFile, saveFile } from "../parts/Files";
import { openChannel } from "../tasks/channel";
import { bytes } from "../text/format";
import { type Entry, listCommand, readListing } from "./listing";

const MAX_TRANSFER_BYTES = 256 * 1024 * 1024; // the tab holds it in memory
const MAX_LISTING_BYTES = 4 * 1024 * 1024;
const MAX_ERROR_LENGTH = 500;

function collect(method: "Exec" | "Copy", request: ConnectionRequest, maxBytes: number): Promise<Blob> {
  return new Promise((resolve, reject) => {
    const pieces: Bytes[] = [];
    let size = 0;
    let errors = "";
    const channel = openChannel(method, request, {
      onOutput(piece) {
        pieces.push(piece);
        size += piece.length;
        if (size <= maxBytes) return;
        channel.close();
        reject(new Error(`The transfer exceeds the limit of ${bytes(maxBytes)}. Use swarmctl instead.`));
      },
      onErrors(piece) {
        errors = (errors + decodeText(piece)).slice(0, MAX_ERROR_LENGTH);
      },
      // A listing also fails if one file vanishes meanwhile; the rest of it is good.
      onEnd: ({ error, exit_code = 0 }) =>
        error || (exit_code && size === 0)
          ? reject(new Error(error || errors || `The command exited with code ${exit_code}.`))
          : resolve(new Blob(pieces)),
    });
  });
}

export async function listDirectory(taskId: string, directory: string): Promise<Entry[]> {
  const output = await collect("Exec", { task_id: taskId, exec: { command: listCommand(directory) } }, MAX_LISTING_BYTES);
  return readListing(await output.text());
}

/** Saves a file as it is, and anything else as a tar archive. */
export async function download(taskId: string, path: string): Promise<void> {
  const { unpackTar } = await loadLibrary("archive");
  const archive = await collect("Copy", { task_id: taskId, copy: { path } }, MAX_TRANSFER_BYTES);
  const [first, second] = await unpackTar(await archive.arrayBuffer());
  const name = path.split("/").at(-1) || "root";
  if (first?.header.type === "file" && !second) saveFile(name, first.data ?? "");
  else saveFile(`${name}.tar`, archive);
}

export async function upload(taskId: string, directory: string, file: File): Promise<void> {
  const { packTar } = await loadLibrary("archive");
  const archive = await packTar([{ header: { name: file.name, size: file.size }, body: await readFile(file, MAX_TRANSFER_BYTES) }]);
  await new Promise<void>((resolve, reject) => {
    const channel = openChannel(
      "Copy",
      { task_id: taskId, copy: { path: directory, into_task: true } },
      {
        onPath({ is_folder }) {
          if (is_folder) {
            void channel.write(archive).then(() => channel.send({ input_ended: true }));
          } else {
            channel.close();
            reject(new Error(`${directory} is not a directory of the task.`));
          }
        },
        onEnd: ({ error }) => (error ? reject(new Error(error)) : resolve()),
      },
    );
  });
}

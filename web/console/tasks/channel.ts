import type { ClientFrame, ConnectionEnd, ConnectionRequest, PathInfo } from "@contracts";
import { type Bytes, fromBase64, toBase64 } from "../api/bytes";
import { connection } from "../api/client";
import { Stream } from "../api/stream";

const PIECE_BYTES = 32 * 1024;

interface Listener {
  onOutput?: (bytes: Bytes) => void | Promise<void>;
  onErrors?: (bytes: Bytes) => void | Promise<void>;
  onPath?: (path: PathInfo) => void;
  onEnd: (end: ConnectionEnd) => void;
}

/** Opens a connection to a command, the files or the display of a task. */
export function openChannel(method: "Exec" | "Copy" | "Look", request: ConnectionRequest, listener: Listener) {
  const stream = new Stream(
    connection,
    `TaskConnections/${method}`,
    { request },
    {
      async onMessage({ output, errors, file, end }) {
        if (output) await listener.onOutput?.(fromBase64(output));
        if (errors) await (listener.onErrors ?? listener.onOutput)?.(fromBase64(errors));
        if (file) listener.onPath?.(file);
        if (end) {
          stream.cancel();
          listener.onEnd(end);
        }
      },
      onEnd: (error) => listener.onEnd({ error: error?.message ?? "The connection to the task was lost." }),
    },
  );
  let written = Promise.resolve();
  return {
    send: (frame: ClientFrame) => stream.send(frame),
    close: () => stream.cancel(),
    /** Sends input in chunks, after all earlier input. */
    write: (bytes: Uint8Array) =>
      (written = written.then(async () => {
        for (let at = 0; at < bytes.length; at += PIECE_BYTES) await stream.send({ input: toBase64(bytes.subarray(at, at + PIECE_BYTES)) });
      })),
  };
}

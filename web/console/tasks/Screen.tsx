import { shareClipboard } from "../../viewer/clipboard";
import { connection } from "../api/client";
import { GUI_LABEL } from "../editor/spec";
import type { Libraries } from "../libraries/load";
import { Command, swarmctl } from "../parts/Command";
import { Attached } from "./Attached";
import { openChannel } from "./channel";
import type { InTask } from "./TaskChoice";

export function Screen({ taskId, service }: InTask) {
  if (service.labels?.[GUI_LABEL] === "browser") {
    return <Attached name="screen" attach={(library, element, onEnd) => openScreen(taskId, library, element, onEnd)} />;
  }
  return (
    <>
      <p>
        This service needs a local X server. To view a service in the browser, create it with <code>--gui browser</code>.
      </p>
      <Command line={swarmctl("gui", "attach", service.name ?? "")} />
    </>
  );
}

function openScreen(taskId: string, { Viewer }: Libraries["screen"], element: HTMLElement, onEnd: (why: string) => void) {
  const display = {
    viewer_id: crypto.getRandomValues(new Uint32Array(2)).join(""),
    viewer_name: connection.state.value.hello?.person?.name,
    shared: true,
  };
  const channel = openChannel(
    "Look",
    { task_id: taskId, display },
    {
      onOutput: (bytes) => socket.onmessage?.({ data: bytes.buffer }),
      onEnd({ error }) {
        socket.close();
        onEnd(error ?? "The display has closed.");
      },
    },
  );
  // noVNC takes any object with these members for a WebSocket.
  const socket = {
    binaryType: "arraybuffer",
    protocol: "",
    readyState: "open",
    onopen: null,
    onerror: null,
    onmessage: null as ((event: { data: ArrayBuffer }) => void) | null,
    onclose: null as ((event: object) => void) | null,
    send: (bytes: Uint8Array) => void channel.write(bytes.slice()), // noVNC uses its buffer again
    close() {
      if (socket.readyState === "closed") return;
      socket.readyState = "closed";
      channel.close();
      socket.onclose?.({});
    },
  };
  const viewer = new Viewer(element, socket as unknown as WebSocket);
  viewer.resizeSession = viewer.scaleViewport = true;
  shareClipboard(viewer, element);
  viewer.addEventListener("connect", () => viewer.focus());
  return () => socket.close();
}

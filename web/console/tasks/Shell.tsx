import { encodeText } from "../api/bytes";
import { colorOf } from "../frame/theme";
import type { Libraries } from "../libraries/load";
import { Attached } from "./Attached";
import { openChannel } from "./channel";
import type { InTask } from "./TaskChoice";

// For a user without a name, bash's usual prompt would be "I have no name!".
const BEST_SHELL = [
  "/bin/sh",
  "-c",
  "command -v bash >/dev/null || exec sh; id -un >/dev/null 2>&1 && exec bash; PS1='\\w\\$ ' exec bash --norc",
];
const SCROLLBACK_LINES = 5000;

export function Shell({ taskId }: InTask) {
  return <Attached name="terminal" attach={(library, element, onEnd) => openShell(taskId, library, element, onEnd)} />;
}

function openShell(taskId: string, { Terminal, FitAddon }: Libraries["terminal"], element: HTMLElement, onEnd: (why: string) => void) {
  const { fontFamily, fontSize } = getComputedStyle(element);
  const terminal = new Terminal({
    fontFamily,
    fontSize: parseFloat(fontSize),
    scrollback: SCROLLBACK_LINES,
    screenReaderMode: true,
    minimumContrastRatio: 4.5,
    theme: { background: colorOf("--terminal"), foreground: colorOf("--terminal-text") },
  });
  const fit = new FitAddon();
  terminal.loadAddon(fit);
  terminal.open(element);
  fit.fit();
  terminal.focus();

  const size = () => ({ columns: terminal.cols, rows: terminal.rows });
  const exec = { command: BEST_SHELL, env: ["TERM=xterm-256color"], terminal: size() };
  const channel = openChannel(
    "Exec",
    { task_id: taskId, exec },
    {
      onOutput: (bytes) => new Promise((resolve) => terminal.write(bytes, resolve)),
      onEnd: ({ error, exit_code = 0 }) => onEnd(error ?? `The shell exited with code ${exit_code}.`),
    },
  );
  terminal.onData((text) => void channel.write(encodeText(text)));
  // For screen readers the terminal ignores text that comes without a key event, as from a phone's keyboard.
  let isKeyDown = false;
  element.addEventListener("keydown", () => (isKeyDown = true), true);
  element.addEventListener("keyup", () => (isKeyDown = false), true);
  terminal.textarea?.addEventListener("beforeinput", ({ inputType, data }) => {
    if (inputType === "insertText" && data && !isKeyDown) terminal.input(data);
  });
  terminal.onResize(() => void channel.send({ resized: size() }));
  const resizes = new ResizeObserver(() => fit.fit());
  resizes.observe(element);
  return () => {
    resizes.disconnect();
    channel.close();
    terminal.dispose();
  };
}

import type RFB from "@novnc/novnc";

const CONTROL = 0xffe3;
const LETTER_V = 0x76;
const CAPITAL_V = 0x56;

// noVNC sends a Mac's Command keys as these.
const COMMAND_KEYS = { MetaLeft: 0xffe9, MetaRight: 0xffeb };

/** Shares the clipboard with a display. Ctrl+V and ⌘V use the browser's paste event, which needs no permission. */
export function shareClipboard(screen: RFB, element: HTMLElement) {
  const listening = new AbortController();
  const options = { capture: true, signal: listening.signal };
  let local = "";
  let pasting: KeyboardEvent | undefined;

  // An unchanged local clipboard must not replace what was copied in the display since.
  function offer(text = "") {
    if (text && text !== local) screen.clipboardPasteFrom((local = text));
  }

  function forwardKey() {
    if (!pasting) return;
    const { metaKey, shiftKey } = pasting;
    pasting = undefined;
    if (metaKey) {
      for (const [code, key] of Object.entries(COMMAND_KEYS)) screen.sendKey(key, code, false);
      screen.sendKey(CONTROL, "ControlLeft", true);
    }
    screen.sendKey(shiftKey ? CAPITAL_V : LETTER_V, null);
    if (metaKey) screen.sendKey(CONTROL, "ControlLeft", false);
  }

  function holdKey(event: KeyboardEvent) {
    if (event.key.toLowerCase() !== "v" || !(event.ctrlKey || event.metaKey)) return;
    event.stopPropagation(); // noVNC would cancel the paste event
    pasting = event;
  }

  function paste(event: ClipboardEvent) {
    if (!element.contains(document.activeElement)) return;
    offer(event.clipboardData?.getData("text/plain"));
    forwardKey();
  }

  element.addEventListener("keydown", holdKey, options);
  element.addEventListener("keyup", forwardKey, options); // an empty clipboard may cause no paste event
  document.addEventListener("paste", paste, options);
  screen.addEventListener("disconnect", () => {
    listening.abort();
  });
  screen.addEventListener("clipboard", ({ detail: { text } }) => {
    if (!isSecureContext) return;
    navigator.clipboard.writeText(text).then(
      () => (local = text),
      () => undefined, // the browser may deny it
    );
  });
  return offer;
}

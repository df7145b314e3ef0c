import { Cell, useCell } from "../api/cell";

const SHOWN_MS = 5000;
const announcement = new Cell("");
let timer: ReturnType<typeof setTimeout> | undefined;

/** Confirms briefly what was done. */
export function announce(text: string, shownMs = SHOWN_MS): void {
  announcement.set(text);
  clearTimeout(timer);
  timer = setTimeout(() => announcement.set(""), shownMs);
}

export function Announcement() {
  const text = useCell(announcement);
  return <div role="status">{text && <p class="announcement">{text}</p>}</div>;
}

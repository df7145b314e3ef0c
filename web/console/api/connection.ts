// The tab's one WebSocket; docs/reference/rest-api.md describes its frames.
import type { ConsoleHello } from "@contracts";
import { Cell } from "./cell";
import type { Refusal } from "./errors";

export const SILENCE_MS = 7000; // three heartbeats are missing
export const RETRY_MS = 250;
const MAX_RETRY_MS = 5000;
const LEAVE_AGAIN_MS = 300_000;
const LOST: Refusal = { code: "Unavailable", message: "The connection to the manager was lost." };

export interface Frame {
  id?: number;
  hello?: ConsoleHello;
  message?: unknown;
  stale?: string;
  error?: Refusal;
  ack?: number;
  end?: boolean;
}

export interface Call {
  send: (fields: object) => void;
  cancel: () => void;
}

interface ConnectionState {
  /** Where the manager that responded last serves the console. */
  origin: string;
  isOpen: boolean;
  hasFailed?: boolean;
  hello?: ConsoleHello;
  /** The previous manager. */
  movedFrom?: string;
}

/** Keeps a socket to some manager. When one is lost, its calls end, and the next manager is tried. */
export class Connection {
  readonly state: Cell<ConnectionState>;
  readonly #receivers = new Map<number, (frame: Frame) => void>();
  readonly #leftAt = new Map<string, number>();
  #socket?: WebSocket;
  #timer?: ReturnType<typeof setTimeout>;
  #token = "";
  #lastId = 0;
  #failures = 0;

  constructor(
    private readonly home: string,
    private readonly openSocket: (url: string) => WebSocket,
    private readonly onSessionEnd: () => void,
  ) {
    this.state = new Cell<ConnectionState>({ origin: home, isOpen: false });
  }

  /** Connects with this token; without one, disconnects. */
  use(token: string): void {
    this.state.set({ origin: this.state.value.origin, isOpen: false });
    this.#drop();
    this.#token = token;
    if (token) this.#connect(this.state.value.origin);
  }

  /** Leaves a manager that has no leader, since another may have one. If none has, the page stays after one round. */
  leave(now: number): void {
    const { origin, isOpen, hello } = this.state.value;
    if (!isOpen || !hello?.other_consoles || now - (this.#leftAt.get(origin) ?? -Infinity) < LEAVE_AGAIN_MS) return;
    this.#leftAt.set(origin, now);
    this.#tryNext();
  }

  open(first: object, receive: (frame: Frame) => void): Call {
    const id = ++this.#lastId;
    const send = (fields: object) => {
      if (this.state.value.isOpen && this.#receivers.has(id)) this.#socket?.send(JSON.stringify({ id, ...fields }));
    };
    const cancel = () => {
      send({ cancel: true });
      this.#receivers.delete(id);
    };
    this.#receivers.set(id, receive);
    if (this.state.value.isOpen) send(first);
    else queueMicrotask(() => this.#deliver(id, { end: true, error: LOST }));
    return { send, cancel };
  }

  #connect(origin: string): void {
    let socket: WebSocket;
    try {
      socket = this.#socket = this.openSocket(`${origin.replace(/^http/, "ws")}/api/v1/socket`);
    } catch {
      this.#tryNext(); // a page from https: may not open ws:
      return;
    }
    this.#after(SILENCE_MS, () => this.#tryNext());
    socket.onopen = () => socket.send(JSON.stringify({ token: this.#token }));
    socket.onclose = () => this.#tryNext();
    socket.onmessage = (event: MessageEvent<string>) => this.#receive(origin, JSON.parse(event.data) as Frame);
  }

  #receive(origin: string, frame: Frame): void {
    this.#after(SILENCE_MS, () => this.#tryNext());
    if (frame.id !== undefined) {
      this.#deliver(frame.id, frame);
    } else if (frame.hello) {
      const { hello, movedFrom } = this.state.value;
      this.#failures = 0;
      this.state.set({
        origin,
        isOpen: true,
        hello: frame.hello,
        movedFrom: hello?.manager === frame.hello.manager ? movedFrom : hello?.manager,
      });
    } else if (frame.error?.code === "Unauthenticated") {
      this.use("");
      this.onSessionEnd();
    } else if (frame.error) {
      this.#tryNext();
    }
  }

  #deliver(id: number, frame: Frame): void {
    const receive = this.#receivers.get(id);
    if (frame.end) this.#receivers.delete(id);
    receive?.(frame);
  }

  #tryNext(): void {
    const { origin, hello } = this.state.value;
    this.state.set({ ...this.state.value, isOpen: false, hasFailed: true });
    this.#drop();
    const others = (hello?.other_consoles ?? []).map((url) => url.replace(/\/$/, ""));
    const origins = [...new Set([...others, this.home, origin])].sort((a, b) => (this.#leftAt.get(a) ?? 0) - (this.#leftAt.get(b) ?? 0));
    const round = Math.floor(this.#failures / origins.length);
    const next = origins[this.#failures++ % origins.length] ?? origin;
    this.#after(Math.min(RETRY_MS * 2 ** round, MAX_RETRY_MS), () => this.#connect(next));
  }

  #drop(): void {
    clearTimeout(this.#timer);
    if (this.#socket) {
      this.#socket.onopen = this.#socket.onmessage = this.#socket.onclose = null;
      this.#socket.close();
      this.#socket = undefined;
    }
    for (const id of [...this.#receivers.keys()]) this.#deliver(id, { end: true, error: LOST });
  }

  #after(milliseconds: number, act: () => void): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(act, milliseconds);
  }
}

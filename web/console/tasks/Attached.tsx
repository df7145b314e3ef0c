import { useEffect, useRef, useState } from "preact/hooks";
import { type Libraries, useLibrary } from "../libraries/load";
import { Pending, State } from "../parts/State";

interface Props<N extends keyof Libraries> {
  name: N;
  /** Connects the element to the task, and returns what disconnects it. */
  attach: (library: Libraries[N], element: HTMLElement, onEnd: (why: string) => void) => () => void;
}

/** A terminal or a screen. It captures all keys but Shift+Escape, and reconnects only on request. */
export function Attached<N extends keyof Libraries>({ name, attach }: Props<N>) {
  const { library, error } = useLibrary(name);
  const place = useRef<HTMLDivElement>(null);
  const exit = useRef<HTMLButtonElement>(null);
  const [attempt, setAttempt] = useState(0);
  const [ended, setEnded] = useState<string>();
  useEffect(() => {
    setEnded(undefined);
    return library && place.current ? attach(library, place.current, setEnded) : undefined;
  }, [library, attempt]);

  function leave(event: KeyboardEvent) {
    if (event.key !== "Escape" || !event.shiftKey) return;
    event.preventDefault();
    event.stopPropagation();
    exit.current?.focus();
  }

  if (!library) return <Pending error={error} />;
  return (
    <>
      {ended && (
        <p class="note idle" role="status">
          <State tone="idle">{ended}</State>
          <button onClick={() => setAttempt(attempt + 1)}>Reconnect</button>
        </p>
      )}
      <div ref={place} class="attached" onKeyDownCapture={leave} />
      <div class="actions">
        <small>Shift+Escape leaves the {name}.</small>
        <button ref={exit} onClick={() => void place.current?.requestFullscreen()}>
          Full screen
        </button>
      </div>
    </>
  );
}

import { useState } from "preact/hooks";
import { useCell } from "../api/cell";
import { connection } from "../api/client";
import { staleness } from "../api/watch";
import { State } from "../parts/State";

export function ConnectionNotes() {
  const { isOpen, hello, movedFrom, origin } = useCell(connection.state);
  const stale = useCell(staleness);
  const [dismissed, setDismissed] = useState<string>();
  return (
    <div class="connection-notes" role="status">
      {!isOpen && (
        <p class="note bad">
          <State tone="bad">{hello?.manager} is not responding. Showing the last known state while reconnecting.</State>
        </p>
      )}
      {isOpen && movedFrom && movedFrom !== dismissed && (
        <p class="note busy">
          <State tone="busy">
            {movedFrom} became unreachable. Now connected to {hello?.manager} at {origin}.
          </State>
          <button onClick={() => setDismissed(movedFrom)}>Dismiss</button>
        </p>
      )}
      {isOpen && stale && (
        <p class="note warning">
          <State tone="warning">
            <b>Stale:</b> {stale}
          </State>
        </p>
      )}
    </div>
  );
}

import { render } from "preact";
import { useCell } from "./api/cell";
import { connection, token } from "./api/client";
import { Frame } from "./frame/Frame";
import { arrival } from "./login/arrival";
import { Gate, LoginPage, SetupPage } from "./login/LoginPages";

function Console() {
  const { setupLink, isLoggingIn } = useCell(arrival);
  const { hello, hasFailed } = useCell(connection.state);
  const hasSession = useCell(token) !== "";
  if (setupLink) return <SetupPage link={setupLink} />;
  if (isLoggingIn) return <Gate title="Logging in…" />;
  if (!hasSession) return <LoginPage />;
  if (hello) return <Frame />;
  return hasFailed ? (
    <Gate title="Connecting…">
      <p>The manager is not responding. If you use a proxy, it must forward WebSocket connections.</p>
    </Gate>
  ) : null;
}

render(<Console />, document.getElementById("console") ?? document.body);

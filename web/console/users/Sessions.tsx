import type { LoginSession } from "@contracts";
import { useCell } from "../api/cell";
import { call, connection } from "../api/client";
import { ask } from "../frame/Dialog";
import { List, useList } from "../parts/List";
import { Detailed } from "../parts/Table";
import { Ago } from "../parts/Time";

/** The sessions of one user, or of all. */
export function Sessions({ name }: { name?: string }) {
  const ownId = useCell(connection.state).hello?.session?.id;
  const list = useList("Logins/ListSessions", { name });
  return (
    <List
      title="Sessions"
      list={list}
      hasSearch={false}
      rows={list.response?.sessions}
      keyOf={(session) => session.id}
      empty="There are no sessions."
      columns={[
        ["Who", (session) => <Detailed detail={session.id === ownId && "this session"}>{session.name}</Detailed>],
        ["From", ({ client }) => <Detailed detail={client?.user_agent}>{client?.address}</Detailed>, "wide"],
        ["Started", (session) => <Ago time={session.created_at} />, "extra"],
        ["Expires", (session) => <Ago time={session.expires_at} />, "extra"],
        ["Actions", (session) => <button onClick={() => end(session)}>End</button>, "buttons"],
      ]}
    />
  );
}

const end = ({ id, name = "" }: LoginSession) =>
  ask({
    title: `End this session of ${name}?`,
    body: <p>Its open pages and shells are disconnected.</p>,
    submit: "End",
    isDangerous: true,
    run: () => call("Logins/LogOut", { session_id: id }),
    done: "Ended the session.",
  });

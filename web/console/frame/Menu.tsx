import { useState } from "preact/hooks";
import { useCell } from "../api/cell";
import { call, connection, endSession } from "../api/client";
import { useRights } from "../users/permissions";
import { Brand } from "./Brand";
import { goTo, pathTo } from "./route";
import { SECTIONS } from "./sections";

const UNCONFIRMED = "You are logged out in this browser, but no manager confirmed it. You can end the session on the Account page.";

async function logOut(): Promise<void> {
  const notice = await call("Logins/LogOut", {}).then(
    () => "",
    () => UNCONFIRMED,
  );
  endSession(notice);
  goTo(); // the next user may have no permission for this page
}

export function Menu({ current }: { current: string }) {
  const rights = useRights();
  const { hello } = useCell(connection.state);
  const [isOpen, setOpen] = useState(false); // only narrow screens close it
  return (
    <header class={isOpen ? "menu open" : "menu"}>
      <button class="skip" onClick={() => document.querySelector("main")?.focus()}>
        Skip to content
      </button>
      <div class="menu-top">
        <Brand />
        <button aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
          Menu
        </button>
      </div>
      <nav aria-label="Pages" onClick={() => setOpen(false)}>
        {SECTIONS.map((group, index) => (
          <div key={index}>
            {group
              .filter((section) => section.isFor(rights))
              .map(({ path, title }) => (
                <a key={path} href={pathTo(path)} aria-current={path === current ? "page" : undefined}>
                  {title}
                </a>
              ))}
          </div>
        ))}
      </nav>
      <div class="menu-bottom">
        <div>
          <b>{hello?.person?.name}</b>
          <small>on {hello?.manager}</small>
        </div>
        <button onClick={() => void logOut()}>Log out</button>
      </div>
    </header>
  );
}

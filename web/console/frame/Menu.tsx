import { useState } from "preact/hooks";
import { useCell } from "../api/cell";
import { call, connection, endSession } from "../api/client";
import { useWatch } from "../api/watch";
import { counted } from "../text/format";
import { usePermissions } from "../users/permissions";
import { Brand } from "./Brand";
import { goTo, pathTo } from "./route";
import { SECTIONS, useSections } from "./sections";

const UNCONFIRMED = "You are logged out in this browser, but no manager confirmed it. You can end the session on the Account page.";

async function logOut(): Promise<void> {
  const notice = await call("Logins/LogOut", {}).then(
    () => "",
    () => UNCONFIRMED,
  );
  endSession(notice);
  goTo(); // the next user may have no permission for this page
}

export function Menu({ current, onSearch }: { current: string; onSearch: () => void }) {
  const permissions = usePermissions();
  const { shown } = useSections();
  const { hello } = useCell(connection.state);
  const incidents = useWatch("Alerts/ListIncidents", permissions.hasAnywhere("VIEWER") && {}).response?.incidents;
  const [isOpen, setOpen] = useState(false); // only narrow screens close it
  return (
    <header class={isOpen ? "menu open" : "menu"}>
      <button class="skip" onClick={() => document.querySelector("main")?.focus()}>
        Skip to content
      </button>
      <div class="menu-top">
        <Brand />
        <span class="cluster-name" title="Cluster">
          {hello?.cluster_name ?? location.hostname}
        </span>
        <button aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
          Menu
        </button>
      </div>
      <button class="open-search" aria-keyshortcuts="Control+K Meta+K" onClick={onSearch}>
        Search <small aria-hidden="true">Ctrl K</small>
      </button>
      <nav aria-label="Pages" onClick={() => setOpen(false)}>
        {Object.entries(SECTIONS).map(([heading, group]) => {
          const allowed = group.filter((section) => shown.includes(section) || (section.path === current && section.isFor(permissions)));
          return (
            <div key={heading}>
              {heading && allowed.length > 0 && <small>{heading}</small>}
              {allowed.map(({ path, title, icon }) => (
                <a key={path} aria-label={title} href={pathTo(path)} aria-current={path === current ? "page" : undefined}>
                  <svg viewBox="0 0 24 24" aria-hidden="true">
                    <path d={icon} />
                  </svg>
                  {title}
                  {path === "alerts" && incidents && (
                    <b class="badge" data-count={incidents.length} title={counted(incidents.length, "open incident")} />
                  )}
                </a>
              ))}
            </div>
          );
        })}
      </nav>
      <div class="menu-bottom" onClick={() => setOpen(false)}>
        <div>
          <b>{hello?.person?.name}</b> on {hello?.manager}
        </div>
        <a href={pathTo("guides")}>Guides</a>
        <a href={pathTo("account")}>Account</a>
        <button class="link" onClick={() => void logOut()}>
          Log out
        </button>
      </div>
    </header>
  );
}

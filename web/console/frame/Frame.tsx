import { useErrorBoundary, useLayoutEffect, useRef } from "preact/hooks";
import { Cell, useCell } from "../api/cell";
import { messageOf } from "../api/errors";
import { ClusterPage } from "../cluster/ClusterPage";
import { Page } from "../parts/Layout";
import { ErrorNote, Pending } from "../parts/State";
import { usePermissions } from "../users/permissions";
import { Announcement } from "./Announcement";
import { ConnectionNotes } from "./ConnectionNotes";
import { Dialog } from "./Dialog";
import { loadPages, pages } from "./loadPages";
import { Menu } from "./Menu";
import { route } from "./route";
import { ALL_SECTIONS } from "./sections";

const isSearching = new Cell(false);

function openSearch(): void {
  loadPages();
  isSearching.set(true);
}

// As on many sites, "/" leads to the page's search field, and Ctrl+K to the search for everything. Shells and displays keep their keys.
addEventListener("keydown", (event) => {
  const focused = document.activeElement;
  const isSlash = event.key === "/" && !focused?.matches("input, textarea, select, canvas, [contenteditable]");
  const isControlK = event.key === "k" && (event.ctrlKey || event.metaKey) && !focused?.closest(".xterm, canvas");
  if (!(isSlash || isControlK) || !document.querySelector(".frame")) return;
  event.preventDefault();
  const field = isSlash ? document.querySelector<HTMLElement>("[type=search]") : null;
  if (field) field.focus();
  else openSearch();
});

export function Frame() {
  const [given = "", ...rest] = useCell(route);
  const path = given === "people" ? "users" : given; // the route of release 0.2.0
  const subject = `${path}/${rest[0] ?? ""}`;
  const { SearchDialog } = useCell(pages);
  const showsSearch = useCell(isSearching);
  const main = useRef<HTMLElement>(null);
  useLayoutEffect(() => {
    // Keyboards and screen readers continue at the top of the new page.
    main.current?.focus({ preventScroll: true });
    scrollTo(0, 0);
  }, [subject]);
  return (
    <div class="frame">
      <Menu current={path} onSearch={openSearch} />
      <main ref={main} tabIndex={-1}>
        <ConnectionNotes />
        <Content key={subject} path={path} rest={rest} />
        <Dialog />
        {showsSearch && SearchDialog && <SearchDialog onClose={() => isSearching.set(false)} />}
        <Announcement />
      </main>
    </div>
  );
}

function Content({ path, rest }: { path: string; rest: string[] }) {
  const permissions = usePermissions();
  const loaded = useCell(pages);
  useLayoutEffect(() => {
    if (path || !permissions.hasAnywhere("VIEWER")) loadPages();
  }, []);
  const error: unknown = useErrorBoundary()[0];
  const section = ALL_SECTIONS.find((candidate) => candidate.path === path);
  if (error)
    return (
      <Page title="This page failed">
        <ErrorNote error={messageOf(error)} />
      </Page>
    );
  if (!section)
    return (
      <Page title="Page not found">
        <p>There is no page at this address. Choose one from the menu.</p>
      </Page>
    );
  if (!section.isFor(permissions))
    return (
      <Page title={section.title}>
        <p>You do not have permission to view this page. An administrator can grant you a role.</p>
      </Page>
    );
  if (!path) return <ClusterPage />;
  return loaded.PAGES ? <>{loaded.PAGES[path]?.(...rest)}</> : <Pending error={loaded.error} />;
}

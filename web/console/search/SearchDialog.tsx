import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { call } from "../api/client";
import { useSettled } from "../api/watch";
import { pathTo } from "../frame/route";
import { useSections } from "../frame/sections";
import { anchorOf, sectionsOf } from "../guides/contents";
import { useLibrary } from "../libraries/load";
import { Search } from "../parts/Form";
import { ErrorNote } from "../parts/State";
import { visible } from "../text/format";
import { ask, type Found, type Hit, matches, MAX_PER_KIND, SOURCES } from "./sources";

/** One search for objects, pages and guides. The arrow keys move through the results, and Enter opens one. */
export function SearchDialog({ onClose }: { onClose: () => void }) {
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => dialog.current?.showModal(), []);
  const [typed, setTyped] = useState("");
  const search = useSettled(typed).trim();
  const { groups, isComplete } = useResults(search);
  const isCurrent = isComplete && search === typed.trim();

  // Enter may come before the results do.
  const [opensFirst, setOpensFirst] = useState(false);
  useEffect(() => {
    if (!opensFirst || !isCurrent) return;
    setOpensFirst(false);
    dialog.current?.querySelector("a")?.click();
  }, [opensFirst, isCurrent]);

  function onKeyDown(event: KeyboardEvent) {
    const stops = [...(dialog.current?.querySelectorAll<HTMLElement>("input, a") ?? [])];
    const at = stops.indexOf(event.target as HTMLElement);
    if (event.key === "Enter" && at === 0) setOpensFirst(true);
    if (event.key === "Escape") dialog.current?.close(); // the field would only clear itself
    if (event.key !== "ArrowDown" && event.key !== "ArrowUp") return;
    event.preventDefault();
    stops.at((at + (event.key === "ArrowDown" ? 1 : -1)) % stops.length)?.focus();
  }
  return (
    <dialog ref={dialog} class="search" aria-label="Search" onClose={onClose} onKeyDown={onKeyDown}>
      <Search label="Search everything" value={typed} onChange={setTyped} />
      <div aria-busy={!isCurrent}>
        {groups.map(({ kind, hits, error }) => (
          <section key={kind} aria-label={`Matching ${kind.toLowerCase()}`}>
            <small>{kind}</small>
            <ErrorNote error={error} />
            {hits.map((hit, index) => (
              <a key={index} href={addressOf(hit)} onClick={() => dialog.current?.close()}>
                {visible(hit.name ?? "")} <small>{visible(hit.detail ?? "")}</small>
              </a>
            ))}
          </section>
        ))}
        {groups.length === 0 && isCurrent && (
          <p class="empty">
            {search ? "Nothing matches the search." : "Type a name, an ID, an address, a label, or a topic of the guides."}
          </p>
        )}
      </div>
    </dialog>
  );
}

const addressOf = ({ path, query }: Hit) => pathTo(...path) + (query ? `?${new URLSearchParams(query).toString()}` : "");

function useResults(search: string): { groups: Found[]; isComplete: boolean } {
  const { allowed, shown } = useSections();
  const [objects, setObjects] = useState<{ search: string; found: Found[] }>({ search: "", found: [] });
  const sources = SOURCES.filter(([, section]) => search && shown.some(({ path }) => path === section));
  useEffect(() => {
    let isCurrent = true;
    void Promise.all(sources.map((source) => ask(source, call, search))).then((found) => isCurrent && setObjects({ search, found }));
    return () => void (isCurrent = false);
  }, [search]);

  const { library } = useLibrary("guides");
  const sections = useMemo(() => sectionsOf(library?.guides ?? {}), [library]);
  const pages = allowed.filter(({ title }) => matches(search, title)).map(({ title, path }) => ({ name: title, path: [path] }));
  const guides = sections
    .filter(({ title, guideTitle }) => matches(search, title, guideTitle) && search.split(" ").some((word) => matches(word, title)))
    .sort((a, b) => Number(b.title === b.guideTitle) - Number(a.title === a.guideTitle) || a.title.length - b.title.length)
    .map(({ guide, guideTitle, title }) => ({
      name: title,
      detail: title === guideTitle ? "" : guideTitle,
      path: ["guides", ...guide.split("/"), anchorOf(title)],
    }));
  const groups: Found[] = [...objects.found, { kind: "Pages", hits: pages }, { kind: "Guides", hits: guides.slice(0, MAX_PER_KIND) }];
  return { groups: search ? groups.filter(({ hits, error }) => hits.length > 0 || error) : [], isComplete: objects.search === search };
}

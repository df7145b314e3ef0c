import { useEffect, useMemo } from "preact/hooks";
import { type Libraries, useLibrary } from "../libraries/load";
import { Card, Page } from "../parts/Layout";
import { Pending } from "../parts/State";
import { addressOf, titleOf } from "./contents";
import { Markdown } from "./Markdown";

const PARTS = { start: "Getting started", concepts: "Concepts", operating: "Operating", reference: "Reference" };

/** The manual of this manager's release. */
export function GuidesPage({ guide, anchor }: { guide?: string; anchor?: string }) {
  const { library, error } = useLibrary("guides");
  if (library && guide && Object.hasOwn(library.guides, guide)) return <Guide library={library} guide={guide} anchor={anchor} />;
  return <Page title="Guides">{library ? <Index guides={library.guides} /> : <Pending error={error} />}</Page>;
}

function Index({ guides }: { guides: Record<string, string> }) {
  return (
    <>
      {Object.entries(PARTS).map(([part, title]) => (
        <Card key={part} title={title}>
          <div class="guide-index">
            {Object.entries(guides)
              .filter(([guide]) => guide.startsWith(`${part}/`))
              .map(([guide, markdown]) => (
                <a key={guide} href={`#/guides/${guide}`}>
                  {titleOf(markdown)}
                </a>
              ))}
          </div>
        </Card>
      ))}
    </>
  );
}

function Guide({ library: { guides, lexer }, guide, anchor }: { library: Libraries["guides"]; guide: string; anchor?: string }) {
  const markdown = guides[guide] ?? "";
  const tokens = useMemo(() => lexer(markdown.replace(/^# .*/m, "")), [markdown]);
  useEffect(() => {
    const section = anchor ? document.getElementById(anchor) : null;
    if (section) section.scrollIntoView();
    else scrollTo(0, 0);
  }, [guide, anchor]);
  return (
    <Page title={titleOf(markdown)} actions={<a href="#/guides">All guides</a>}>
      <article class="card guide">
        <Markdown key={guide} tokens={tokens} addressOf={(link) => addressOf(link, guide, guides)} />
      </article>
    </Page>
  );
}

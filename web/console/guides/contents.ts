// The structure of the guides: their titles, sections and links.

export interface Section {
  /** Such as concepts/stacks. */
  guide: string;
  guideTitle: string;
  title: string;
}

/** The anchor of a heading, as code hosts make it. */
export const anchorOf = (heading: string): string =>
  heading
    .toLowerCase()
    .replace(/[^\p{L}\p{N} _-]/gu, "")
    .replaceAll(" ", "-");

export const titleOf = (markdown: string): string => /^# (.*)/m.exec(markdown)?.[1]?.replaceAll("`", "") ?? "";

export function sectionsOf(guides: Record<string, string>): Section[] {
  return Object.entries(guides).flatMap(([guide, markdown]) => {
    const headings = markdown.replace(/^```[^]*?^```/gm, "").matchAll(/^#{1,3} (.*)/gm);
    return [...headings].map(([, title = ""]) => ({ guide, guideTitle: titleOf(markdown), title: title.replaceAll("`", "") }));
  });
}

/** Where a link in a guide leads; undefined for a file of the repository that the console does not have. */
export function addressOf(link: string, from: string, guides: Record<string, string>): string | undefined {
  if (/^https?:/.test(link)) return link;
  const { pathname, hash } = new URL(link, `file:///docs/${from}.md`);
  const guide = /^\/docs\/(.*)\.md$/.exec(pathname)?.[1] ?? "";
  return Object.hasOwn(guides, guide) ? `#/guides/${guide}/${hash.slice(1)}` : undefined;
}

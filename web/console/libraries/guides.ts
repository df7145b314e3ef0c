export { lexer } from "marked";

declare const GUIDE_TEXTS: Record<string, string>; // set by build/bundle.js

/** The Markdown of the guides, by paths such as concepts/stacks. */
export const guides = GUIDE_TEXTS;

import type { MarkedToken, Token } from "marked";
import { type ComponentChildren, h } from "preact";
import { TextBlock } from "../parts/Layout";
import { anchorOf } from "./contents";

interface Props {
  tokens: Token[];
  addressOf: (link: string) => string | undefined;
}

/** Shows parsed Markdown. HTML in it stays text, and pictures are left out. */
export function Markdown({ tokens, addressOf }: Props) {
  const all = (children: Token[] = []): ComponentChildren[] => (children as MarkedToken[]).map(one);

  function one(token: MarkedToken): ComponentChildren {
    switch (token.type) {
      case "heading":
        return h(`h${token.depth}`, { id: anchorOf(token.text) }, all(token.tokens));
      case "paragraph":
      case "blockquote":
        return <div>{all(token.tokens)}</div>;
      case "strong":
      case "em":
        return h(token.type, null, all(token.tokens));
      case "code":
        return <TextBlock text={token.text} />;
      case "codespan":
        return <code>{token.text}</code>;
      case "list":
        return h(token.ordered ? "ol" : "ul", null, all(token.items));
      case "list_item":
        return <li>{all(token.tokens)}</li>;
      case "link": {
        const href = addressOf(token.href);
        return href ? h("a", { href, rel: "noreferrer" }, all(token.tokens)) : all(token.tokens);
      }
      case "table":
        return (
          <div class="table" tabIndex={0}>
            <table>
              <thead>
                <tr>{token.header.map((cell) => h(cell.text ? "th" : "td", null, all(cell.tokens)))}</tr>
              </thead>
              <tbody>
                {token.rows.map((row) =>
                  h(
                    "tr",
                    null,
                    row.map((cell) => h("td", null, all(cell.tokens))),
                  ),
                )}
              </tbody>
            </table>
          </div>
        );
      case "text":
        return token.tokens ? all(token.tokens) : token.text;
      case "escape":
        return token.text;
      case "html":
        return token.raw.startsWith("<!--") ? null : token.raw;
      default:
        return null;
    }
  }
  return <>{all(tokens)}</>;
}

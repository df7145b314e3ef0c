import type { ComponentChildren } from "preact";
import { Fragment } from "preact";

/** Narrow screens leave out the columns that are "extra". */
export type Column<T> = [
  title: string,
  cell: (row: T) => ComponentChildren,
  look?: "number" | "extra" | "extra number" | "wide" | "buttons" | "pick" | "unbroken",
  /** The name by which the manager sorts this column. */
  sort?: string,
];

export interface TableProps<T> {
  rows?: T[];
  columns: Column<T>[];
  keyOf: (row: T) => string | number | undefined;
  empty: string;
  /** The guide that an empty table links to, such as concepts/stacks. */
  guide?: string;
  order?: Order;
  /** Puts a heading before each run of rows with the same group. */
  groupOf?: (row: T) => string;
}

/** The sorted column, with "-" in front if it descends. */
interface Order {
  sort: string;
  setSort: (sort: string) => void;
}

export function Table<T>({ rows = [], columns, keyOf, empty, guide, order, groupOf }: TableProps<T>) {
  if (rows.length === 0)
    return (
      <p class="empty">
        {empty} {guide && <a href={`#/guides/${guide}`}>Read the guide</a>}
      </p>
    );
  const groups = groupOf && rows.map(groupOf);
  return (
    <div class="table" tabIndex={0}>
      <table>
        <thead>
          <tr>
            {columns.map((column) => (
              <Header key={column[0]} column={column} order={order} />
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row, index) => (
            <Fragment key={keyOf(row)}>
              {groups && groups[index] !== groups[index - 1] && (
                <tr>
                  <th scope="colgroup" colSpan={columns.length}>
                    {groups[index]}
                  </th>
                </tr>
              )}
              <tr>
                {columns.map(([title, cell, look]) => (
                  <td key={title} class={look}>
                    {cell(row)}
                  </td>
                ))}
              </tr>
            </Fragment>
          ))}
        </tbody>
      </table>
    </div>
  );
}

function Header<T>({ column: [title, , look, name], order }: { column: Column<T>; order?: Order }) {
  if (!name || !order)
    return (
      <th scope="col" class={look}>
        {look === "buttons" || look === "pick" ? <span class="unseen">{title}</span> : title}
      </th>
    );
  const direction = order.sort === name ? "ascending" : order.sort === `-${name}` ? "descending" : undefined;
  // Numbers start with the largest.
  const cycle = look?.includes("number") ? [`-${name}`, name, ""] : [name, `-${name}`, ""];
  const next = cycle[direction ? cycle.indexOf(order.sort) + 1 : 0] ?? "";
  return (
    <th scope="col" class={look} aria-sort={direction}>
      <button class="link" onClick={() => order.setSort(next)}>
        {title}
      </button>
    </th>
  );
}

/** A cell's text, with a quieter line beneath. */
export function Detailed({ detail, children }: { detail: ComponentChildren; children: ComponentChildren }) {
  return (
    <>
      {children}
      {detail && <small>{detail}</small>}
    </>
  );
}

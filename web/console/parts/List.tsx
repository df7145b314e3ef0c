import type { ComponentChildren } from "preact";
import { useEffect } from "preact/hooks";
import type { Method, Request } from "../api/client";
import { useSettled, useWatch, type Watched } from "../api/watch";
import { useQuery } from "../frame/query";
import { count, outOf } from "../text/format";
import { Search } from "./Form";
import { Card } from "./Layout";
import { ErrorNote, Pending } from "./State";
import { Table, type TableProps } from "./Table";

const PAGE_ROWS = 50;

/** Follows one page of a list that the manager searches, sorts and pages. */
export function useList<M extends Method>(method: M, request: Request<M>, limit = PAGE_ROWS) {
  const name = method.replace(/.*\//, "").toLowerCase(); // a page may have several lists
  const [search, setSearch] = useQuery(`${name}.search`);
  const [sort, setSort] = useQuery(`${name}.sort`);
  const [from, setFrom] = useQuery(`${name}.from`, "0");
  const offset = /^\d{1,9}$/.test(from) ? Number(from) : 0;
  const setOffset = (to: number) => setFrom(String(to));
  const watched = useWatch(method, { ...request, search: useSettled(search) || undefined, sort: sort || undefined, offset, limit });
  const fromStart = (set: (text: string) => void) => (text: string) => {
    set(text);
    setOffset(0);
  };
  return { ...watched, search, find: fromStart(setSearch), sort, setSort: fromStart(setSort), offset, setOffset, limit };
}

type Paging = Omit<ReturnType<typeof useList>, "response"> & Watched<{ total?: number }>;

interface ListProps<T> extends TableProps<T> {
  title: string;
  list: Paging;
  actions?: ComponentChildren;
  hasSearch?: boolean;
}

export function List<T>({ title, list, actions, hasSearch = true, empty, guide, ...table }: ListProps<T>) {
  const search = hasSearch && <Search label={`Search in ${title}`} value={list.search} onChange={list.find} />;
  return (
    <Card
      title={title}
      actions={
        <>
          {actions}
          {search}
        </>
      }
    >
      <ErrorNote error={list.error} />
      {list.response ? (
        <Table
          {...table}
          order={list}
          empty={list.search ? "Nothing matches the search." : empty}
          guide={list.search ? undefined : guide}
        />
      ) : (
        !list.error && <Pending />
      )}
      <Pager list={list} />
    </Card>
  );
}

/** A table of a response without pages. */
export function TableCard<T>({
  title,
  of,
  actions,
  ...table
}: TableProps<T> & { title: string; of: Watched<unknown>; actions?: ComponentChildren }) {
  return (
    <Card title={title} actions={actions}>
      <ErrorNote error={of.error} />
      {of.response ? <Table {...table} /> : !of.error && <Pending />}
    </Card>
  );
}

export function Pager({ list: { response, offset, limit, setOffset } }: { list: Paging }) {
  const total = response?.total ?? 0;
  const lastOffset = Math.max(0, Math.ceil(total / limit) - 1) * limit;
  useEffect(() => {
    if (response && offset > lastOffset) setOffset(lastOffset);
  }, [offset, lastOffset, !response]);
  if (total <= limit) return null;
  return (
    <div class="actions">
      <small>
        {count(offset + 1)}–{outOf(Math.min(offset + limit, total), total)}
      </small>
      <button disabled={offset === 0} onClick={() => setOffset(offset - limit)}>
        Previous
      </button>
      <button disabled={offset >= lastOffset} onClick={() => setOffset(offset + limit)}>
        Next
      </button>
    </div>
  );
}

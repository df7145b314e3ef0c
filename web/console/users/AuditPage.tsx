import type { AuditEntry } from "@contracts";
import { call } from "../api/client";
import { useAction } from "../parts/action";
import { saveFile } from "../parts/Files";
import { Page } from "../parts/Layout";
import { List, useList } from "../parts/List";
import { ErrorNote, State } from "../parts/State";
import { Detailed } from "../parts/Table";
import { dateAndTime } from "../parts/Time";
import { NOTHING, visible } from "../text/format";
import { actionOf, csvOf } from "./auditText";

const LARGEST_PAGE = 500;

// New entries shift the pages, so some may come twice.
async function exportEntries(search: string): Promise<void> {
  const all = new Map<AuditEntry["number"], AuditEntry>();
  for (let offset = 0, total = 1; offset < total; offset += LARGEST_PAGE) {
    const page = await call("Audit/List", { search, offset, limit: LARGEST_PAGE });
    page.entries?.forEach((entry) => all.set(entry.number, entry));
    total = page.total ?? 0;
  }
  saveFile("audit.csv", csvOf([...all.values()]));
}

export function AuditPage() {
  const list = useList("Audit/List", {});
  const action = useAction();
  return (
    <Page
      title="Audit log"
      actions={
        <button aria-disabled={action.isBusy} onClick={() => action.run(() => exportEntries(list.search))}>
          Export as CSV
        </button>
      }
    >
      <ErrorNote error={action.error} />
      <List
        title="Entries"
        list={list}
        rows={list.response?.entries}
        keyOf={(entry) => entry.number}
        empty="Nothing has been changed yet."
        columns={[
          ["When", ({ time = "" }) => <time dateTime={time}>{dateAndTime(new Date(time))}</time>],
          [
            "Who",
            ({ who = NOTHING, address }) => (
              <Detailed detail={address}>
                <button class="link" title="Show only this user" onClick={() => list.find(who)}>
                  {visible(who)}
                </button>
              </Detailed>
            ),
          ],
          [
            "Action",
            ({ method = "" }) => (
              <button class="link" title={`Show only ${method}`} onClick={() => list.find(method)}>
                {actionOf(method)}
              </button>
            ),
          ],
          [
            "Target",
            ({ target, target_id = NOTHING, detail = "" }) => <Detailed detail={visible(detail)}>{visible(target ?? target_id)}</Detailed>,
            "wide",
          ],
          [
            "Result",
            ({ error }) => (
              <Detailed detail={error}>
                <State tone={error ? "bad" : "good"}>{error ? "failed" : "accepted"}</State>
              </Detailed>
            ),
          ],
        ]}
      />
    </Page>
  );
}

import { Page } from "../parts/Layout";
import { List, useList } from "../parts/List";
import { State } from "../parts/State";
import { Detailed } from "../parts/Table";
import { dateAndTime } from "../parts/Time";
import { NOTHING, visible } from "../text/format";

export function AuditPage() {
  const list = useList("Audit/List", {});
  return (
    <Page title="Audit log">
      <List
        title="Entries"
        list={list}
        rows={list.response?.entries}
        keyOf={(entry) => entry.number}
        empty="Nothing has been changed yet."
        columns={[
          ["When", ({ time = "" }) => <time dateTime={time}>{dateAndTime(new Date(time))}</time>],
          ["Who", ({ who = NOTHING, address }) => <Detailed detail={address}>{visible(who)}</Detailed>],
          ["Method", (entry) => <code>{entry.method}</code>],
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

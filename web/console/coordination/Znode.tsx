import type { ZnodeRow } from "@contracts";
import { decodeText, fromBase64 } from "../api/bytes";
import { pathTo } from "../frame/route";
import { Card, Chips, TextBlock } from "../parts/Layout";
import { List, useList } from "../parts/List";
import { Detailed } from "../parts/Table";
import { Ago } from "../parts/Time";
import { bytes, count, NOTHING, visible } from "../text/format";

const UNREADABLE = "Its ACL does not allow anonymous reads.";

const noteOn = (row: ZnodeRow) => (row.readable ? row.ephemeral_owner && `ephemeral, owned by session ${row.ephemeral_owner}` : UNREADABLE);

export function Znode({ path }: { path: string }) {
  const list = useList("CoordinationOverview/Browse", { path });
  const { rows, znode, acl } = list.response ?? {};
  const data = fromBase64(list.response?.data);
  return (
    <>
      {data.length > 0 && (
        <Card title={`Data of ${path}`} actions={<Chips of={acl} />}>
          <TextBlock text={visible(decodeText(data))} />
          {data.length < (znode?.data_bytes ?? 0) && (
            <small>
              Showing the first {bytes(data.length)} of {bytes(znode?.data_bytes)}.
            </small>
          )}
        </Card>
      )}
      <List
        title={`Children of ${path}`}
        list={list}
        rows={rows}
        keyOf={(row) => row.name}
        empty={znode?.readable ? "There are no children." : UNREADABLE}
        actions={
          path !== "/" && (
            <a class="button" href={pathTo("coordination", path.slice(0, path.lastIndexOf("/")))}>
              Up
            </a>
          )
        }
        columns={[
          [
            "Name",
            (row) => (
              <Detailed detail={noteOn(row)}>
                <a href={pathTo("coordination", row.path)}>{row.name}</a>
              </Detailed>
            ),
            "wide",
          ],
          ["Children", (row) => (row.readable ? count(row.children) : NOTHING), "number"],
          ["Data", (row) => (row.readable ? bytes(row.data_bytes) : NOTHING), "number"],
          ["Modified", (row) => <Ago time={row.modified_at} />, "extra"],
        ]}
      />
    </>
  );
}

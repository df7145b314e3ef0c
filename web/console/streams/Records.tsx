import type { LatestRecords } from "@contracts";
import { useEffect, useState } from "preact/hooks";
import { decodeText, fromBase64 } from "../api/bytes";
import { call } from "../api/client";
import { useAction } from "../parts/action";
import { TableCard } from "../parts/List";
import { dateAndTime } from "../parts/Time";
import { bytes, count, numberOf, visible } from "../text/format";

const textOf = (data?: string) => (data === undefined ? <small>null</small> : <samp>{visible(decodeText(fromBase64(data)))}</samp>);

/** The last records of a partition. Each read is audited, so it is not watched. */
export function Records({ topic, partition }: { topic: string; partition: number }) {
  const [latest, setLatest] = useState<LatestRecords>();
  const action = useAction();
  const read = () => action.run(async () => setLatest(await call("StreamsOverview/Records", { topic, partition })));
  useEffect(() => {
    read();
    scrollTo(0, 0);
  }, []);
  return (
    <TableCard
      title={`Latest records of partition ${partition}`}
      of={{ response: latest, error: action.error }}
      actions={<button onClick={read}>Refresh</button>}
      rows={latest?.records}
      keyOf={(record) => record.offset ?? 0}
      empty="Its last offsets have no committed records."
      columns={[
        ["Offset", (record) => count(record.offset), "number"],
        ["Time", (record) => <time>{dateAndTime(new Date(numberOf(record.time_ms)))}</time>, "extra"],
        ["Key", (record) => textOf(record.key)],
        ["Value", (record) => textOf(record.value), "wide"],
        ["Size", (record) => bytes(record.value_bytes), "extra number"],
      ]}
    />
  );
}

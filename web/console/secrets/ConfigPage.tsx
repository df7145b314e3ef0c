import { decodeText, fromBase64 } from "../api/bytes";
import { useWatch } from "../api/watch";
import { saveFile } from "../parts/Files";
import { Card, Chips, Facts, Page, TextBlock } from "../parts/Layout";
import { Pending } from "../parts/State";
import { Ago } from "../parts/Time";
import { bytes, visible } from "../text/format";
import { pairsOf } from "../text/pairs";

export function ConfigPage({ id }: { id: string }) {
  const { response, error } = useWatch("Control/GetConfig", { config_id: id });
  if (!response?.config)
    return (
      <Page title="Config">
        <Pending error={error} />
      </Page>
    );
  const { spec, meta } = response.config;
  const { name = id, labels } = spec?.annotations ?? {};
  const data = fromBase64(spec?.data);
  return (
    <Page title={name}>
      <Facts of={{ Size: bytes(data.length), Labels: <Chips of={pairsOf(labels)} />, Created: <Ago time={meta?.created_at} /> }} />
      <Card title="Data" actions={<button onClick={() => saveFile(name, data)}>Save</button>}>
        <TextBlock text={visible(decodeText(data).replaceAll("\r\n", "\n"))} />
      </Card>
    </Page>
  );
}

import type { CatalogEntry } from "@contracts";
import { call } from "../api/client";
import { useSettled, useWatch } from "../api/watch";
import { askToRemove } from "../frame/Dialog";
import { useQuery } from "../frame/query";
import { pathTo } from "../frame/route";
import { Command } from "../parts/Command";
import { Search } from "../parts/Form";
import { Card, Chips, Page } from "../parts/Layout";
import { Pending, State } from "../parts/State";
import { Detailed, Table } from "../parts/Table";
import { Ago } from "../parts/Time";
import { visible } from "../text/format";
import { usePermissions } from "../users/permissions";

export function CatalogPage() {
  const [search, setSearch] = useQuery("search");
  const { response, error } = useWatch("PackageCatalog/Search", { query: useSettled(search) });
  return (
    <Page title="Catalog">
      <Card title="Packages" actions={<Search label="Search in Packages" value={search} onChange={setSearch} />}>
        {response ? <Packages entries={response.entries} /> : <Pending error={error} />}
      </Card>
      {usePermissions().has("VIEWER") && <Sources />}
      <Command line="swarmctl catalog search" />
    </Page>
  );
}

export const Untested = () => <State tone="warning">untested</State>;

function Packages({ entries }: { entries?: CatalogEntry[] }) {
  return (
    <Table
      rows={entries}
      keyOf={(entry) => entry.name}
      empty="Nothing matches the search."
      columns={[
        [
          "Name",
          ({ name, is_untested: isUntested }) => (
            <Detailed detail={isUntested && <Untested />}>
              <a href={pathTo("catalog", name)}>{name}</a>
            </Detailed>
          ),
        ],
        ["Version", ({ version = "" }) => visible(version), "extra"],
        ["Description", ({ description = "" }) => visible(description), "wide"],
        ["Tags", ({ tags }) => <Chips of={tags} />, "extra"],
      ]}
    />
  );
}

function Sources() {
  const canRemove = usePermissions().has("ADMINISTRATOR");
  const { response } = useWatch("PackageCatalog/ListSources", {});
  if (!response) return null;
  return (
    <Card title="Sources">
      <Table
        rows={response.sources}
        keyOf={(source) => source.name}
        guide="concepts/catalog"
        empty="There are only the packages that ship with Skep. An administrator adds others with swarmctl catalog source add."
        columns={[
          ["Name", (source) => source.name],
          ["Packages", (source) => source.packages, "number"],
          ["Copied from", ({ origin = "" }) => visible(origin), "wide"],
          ["Added", (source) => <Ago time={source.added_at} />, "extra"],
          ["Actions", ({ name = "" }) => canRemove && <button onClick={() => remove(name)}>Remove</button>, "buttons"],
        ]}
      />
    </Card>
  );
}

function remove(name: string) {
  const consequence = "Its packages can no longer be installed or upgraded. Installed stacks do not change.";
  askToRemove("source", name, consequence, () => call("PackageCatalog/RemoveSource", { name }), ["catalog", "source"]);
}

import type { BackupSchedule, LocalVolumeCopy } from "@contracts";
import { call } from "../api/client";
import { fail } from "../api/errors";
import { useSettled, useWatch } from "../api/watch";
import { ask } from "../frame/Dialog";
import { useQuery } from "../frame/query";
import { pathTo } from "../frame/route";
import { NodeField } from "../nodes/change";
import { Command, swarmctl } from "../parts/Command";
import { Field, Search } from "../parts/Form";
import { Page } from "../parts/Layout";
import { TableCard } from "../parts/List";
import { Ago } from "../parts/Time";
import { usePermissions } from "../users/permissions";
import { copiesOf, type Copy, COPY_COLUMNS, isLost, needsRestore } from "./copies";
import { Backups, Operations, stackOf } from "./Operations";
import { Repositories } from "./Repositories";

export function VolumesPage() {
  const [after, setAfter] = useQuery("after");
  const [search, setSearch] = useQuery("search");
  const volumes = useWatch("Volumes/List", { after, search: useSettled(search) || undefined });
  const schedules = useWatch("VolumeOperations/ListSchedules", {});
  const { next } = volumes.response ?? {};
  const canChange = usePermissions().has("OPERATOR");
  function find(text: string) {
    setSearch(text);
    setAfter("");
  }
  return (
    <Page title="Volumes">
      <TableCard
        title="Local volumes"
        of={volumes}
        actions={
          <>
            {after && <button onClick={() => setAfter("")}>First page</button>}
            {next && <button onClick={() => setAfter(next)}>Next</button>}
            <Search label="Search in Local volumes" value={search} onChange={find} />
          </>
        }
        rows={copiesOf(volumes.response?.volumes)}
        keyOf={(copy) => [copy.name, copy.node_id].join()}
        empty={
          search
            ? "Nothing matches the search."
            : "There are no volumes. A task that mounts a named volume stays on the node that has its data."
        }
        guide="concepts/volumes"
        columns={[
          ...COPY_COLUMNS,
          ["Since", (copy) => <Ago time={copy.since} />, "extra"],
          ["Actions", (copy) => canChange && <Actions copy={copy} schedules={schedules.response?.schedules} />, "buttons"],
        ]}
      />
      <Backups schedules={schedules} />
      <Repositories />
      <Operations canChange={canChange} />
      <Command line="swarmctl volume ls" />
    </Page>
  );
}

function Actions({ copy, schedules }: { copy: Copy; schedules?: BackupSchedule[] }) {
  return (
    <>
      {needsRestore(copy) && <button onClick={() => recover(copy, schedules)}>Recover</button>}
      {!copy.released && !needsRestore(copy) && <button onClick={() => move(copy.name)}>Move</button>}
      {!copy.services && (
        <button class="destructive" onClick={() => remove(copy.name, copy)}>
          Remove
        </button>
      )}
    </>
  );
}

// The backups of single volumes can read any file of a node, so only swarmctl on a manager has them.
function recover({ name, node_id: node, node_name: nodeName, node_state: state }: Copy, schedules: BackupSchedule[] = []) {
  const stacks = schedules.flatMap((schedule) => stackOf(schedule) ?? []).filter((stack) => name.startsWith(`${stack}_`));
  ask({
    title: `Recover the volume ${name}`,
    body: (
      <>
        {isLost(state) && <p>Its data is on {nodeName}. If that node returns, the tasks continue with it.</p>}
        {stacks.map((stack) => (
          <p key={stack}>
            Restore it from the <a href={pathTo("stacks", stack, "backups")}>backups of the stack {stack}</a>.
          </p>
        ))}
        <p>If the volume has backups of its own, run this on a manager:</p>
        <Command line={swarmctl("volume", "restore", name, "--replace", ...(isLost(state) ? ["--node", "NODE"] : []))} />
        <p>Without a backup, you can release it. Its tasks then start on another node, with an empty volume.</p>
        <Field label="Type its name to release it" name="name" />
      </>
    ),
    submit: "Release",
    isDangerous: true,
    run: (entries) => (entries.text("name") === name ? call("Volumes/Release", { name, node }) : fail(`Expected ${name}.`)),
    done: `Released ${name}.`,
  });
}

const move = (volume: string) =>
  ask({
    title: `Move the volume ${volume}`,
    body: (
      <>
        <p>Its data is copied while its tasks run. They stop for the last changes, and start on the new node.</p>
        <NodeField />
      </>
    ),
    submit: "Move",
    run: (entries) => call("VolumeOperations/Move", { volume, node_id: entries.text("node") }),
    done: "Move started.",
  });

function remove(name: string, { node_id: node, node_name: nodeName }: LocalVolumeCopy) {
  let warnings: string[] | undefined;
  ask({
    title: `Remove the volume ${name}?`,
    body: (
      <>
        <p>Its data on {nodeName ?? node} is deleted permanently.</p>
        <Field label="Type its name to confirm" name="name" />
      </>
    ),
    submit: "Remove",
    isDangerous: true,
    run: async (entries) => {
      if (entries.text("name") !== name) fail(`Expected ${name}.`);
      ({ warnings } = await call("Volumes/Remove", { name, node }));
    },
    done: () => warnings?.join(" ") ?? `Removed ${name}.`,
  });
}

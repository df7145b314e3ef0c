import type { BackupSnapshot, IncompleteRestore, StackBackupStatus } from "@contracts";
import { useEffect, useState } from "preact/hooks";
import { call } from "../api/client";
import { messageOf } from "../api/errors";
import { useWatch } from "../api/watch";
import { ask } from "../frame/Dialog";
import { Command, swarmctl } from "../parts/Command";
import { Choice } from "../parts/Form";
import { Card, Chips } from "../parts/Layout";
import { Pending, State } from "../parts/State";
import { Detailed, Table } from "../parts/Table";
import { Ago, dateAndTime } from "../parts/Time";
import { bytes } from "../text/format";
import { usePermissions } from "../users/permissions";
import { OperationState, ScheduleState } from "../volumes/Operations";
import { RestoreButton } from "./RestoreButton";

/** A stack's schedule, operations and backups. The stack need not exist. */
export function StackBackups({ name }: { name: string }) {
  const permissions = usePermissions();
  const status = useWatch("StackBackups/Status", { name });
  const repositories = useWatch("BackupRepositories/List", {}).response?.repositories?.map((named) => named.name ?? "") ?? [];
  const [chosen, choose] = useState<string>();
  if (!status.response) return <Pending error={status.error} />;

  const { schedule, operations = [], needs, incomplete_restore: incomplete } = status.response;
  const repository = chosen ?? schedule?.location ?? repositories[0];
  const canRead = permissions.hasAnywhere("OPERATOR") && permissions.hasAnywhere("secrets");
  return (
    <>
      {incomplete && <Incomplete restore={incomplete} />}
      <Schedule schedule={schedule} />
      {operations.length > 0 && <Operations name={name} operations={operations} />}
      {canRead && repository && (
        <Card
          title="Backups"
          actions={
            <>
              <Choice label="Repository" value={repository} options={repositories.map((one) => [one, one])} onChange={choose} />
              <button onClick={() => backUp(name, repository)}>Back up now</button>
            </>
          }
        >
          <Snapshots name={name} repository={repository} latest={operations.filter(({ ended_at }) => ended_at).at(-1)?.id} />
        </Card>
      )}
      {needs && (
        <Card title="What a restore needs beside the backup">
          <Chips of={needs} />
        </Card>
      )}
      <Command line={swarmctl("stack", "backups", name)} />
    </>
  );
}

function Incomplete({ restore: { stack = "", snapshot = "" } }: { restore: IncompleteRestore }) {
  const abandon = () =>
    ask({
      title: `Accept the data of ${stack} as it is?`,
      body: <p>Some of it may be from the backup, and some newer or missing.</p>,
      command: swarmctl("stack", "restore", "--abandon", stack),
      submit: "Accept",
      isDangerous: true,
      run: () => call("StackBackups/AbandonRestore", { name: stack }),
      done: "The stack can be started and deployed again.",
    });
  return (
    <p class="note bad" role="status">
      <State tone="bad">The stack was restored only in part, and does not start. Restore {snapshot.slice(0, 8)} again.</State>{" "}
      <button onClick={abandon}>Accept the data as it is</button>
    </p>
  );
}

function Schedule({ schedule }: Pick<StackBackupStatus, "schedule">) {
  return (
    <Card title="Schedule">
      <Table
        rows={schedule ? [schedule] : []}
        keyOf={(row) => row.volume}
        empty="The stack has no scheduled backups. Set x-skep.backup in its compose file."
        guide="operating/stack-backups"
        columns={[
          ["Repository", (row) => row.location],
          [
            "Times",
            (row) => (
              <Detailed detail={row.time_zone}>
                <code>{row.schedule}</code>
              </Detailed>
            ),
          ],
          [
            "Keeps",
            ({ retention: { daily = 0, weekly = 0, monthly = 0 } = {} }) => `${daily} daily, ${weekly} weekly, ${monthly} monthly`,
            "extra",
          ],
          ["State", (row) => <ScheduleState schedule={row} />, "wide"],
          ["Last success", (row) => <Ago time={row.succeeded_at} />],
        ]}
      />
    </Card>
  );
}

const RECENT_OPERATIONS = 5;

function Operations({ name, operations = [] }: { name: string } & Pick<StackBackupStatus, "operations">) {
  const cancel = (description = "") =>
    ask({
      title: `Stop the ${description}?`,
      body: null,
      command: swarmctl("stack", "backups", "--cancel", name),
      submit: "Stop it",
      isDangerous: true,
      run: () => call("StackBackups/Cancel", { name }),
      done: "It is stopping.",
    });
  return (
    <Card title="Recent backups and restores">
      <Table
        rows={operations.slice(-RECENT_OPERATIONS).reverse()}
        keyOf={(operation) => operation.id}
        empty=""
        columns={[
          ["Operation", (operation) => operation.description],
          ["State", (operation) => <OperationState operation={operation} />, "wide"],
          ["Started", (operation) => <Ago time={operation.created_at} />, "extra"],
          ["Actions", ({ ended_at, description }) => !ended_at && <button onClick={() => cancel(description)}>Cancel</button>, "buttons"],
        ]}
      />
    </Card>
  );
}

/** Opening a repository is slow, so the list is read again only when an operation has ended. */
function Snapshots({ name, repository, latest }: { name: string; repository: string; latest?: string }) {
  const [list, setList] = useState<{ snapshots?: BackupSnapshot[]; error?: string }>({});
  useEffect(() => {
    let isWanted = true;
    setList({});
    call("StackBackups/List", { stack: name, repository }).then(
      ({ snapshots = [] }) => isWanted && setList({ snapshots: snapshots.reverse() }),
      (error: unknown) => isWanted && setList({ error: messageOf(error) }),
    );
    return () => void (isWanted = false);
  }, [name, repository, latest]);
  if (!list.snapshots) return <Pending error={list.error} />;

  const from = { stack: name, repository };
  return (
    <Table
      rows={list.snapshots}
      keyOf={(backup) => backup.id}
      empty="The repository has no backup of this stack."
      columns={[
        [
          "Time",
          ({ id = "", created_at = "" }) => <Detailed detail={id.slice(0, 8)}>{dateAndTime(new Date(created_at))}</Detailed>,
          "wide",
        ],
        ["Size", (backup) => bytes(backup.size_bytes), "number"],
        ["Test", ({ id }) => <RestoreButton label="Drill" request={{ from, snapshot: id, as: `${name}-drill` }} />],
        ["Actions", ({ id }) => <RestoreButton label="Restore" request={{ from, snapshot: id, replace: true }} />, "buttons"],
      ]}
    />
  );
}

const backUp = (name: string, repository: string) =>
  ask({
    title: `Back up ${name} to ${repository}?`,
    body: <p>Tasks with volumes stop briefly, while their last changes are copied.</p>,
    command: swarmctl("stack", "backup", "--repository", repository, name),
    submit: "Back up",
    run: () => call("StackBackups/Backup", { stack: name, repository }),
    done: "The backup has started.",
  });

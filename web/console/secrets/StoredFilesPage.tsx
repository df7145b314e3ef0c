import type { FileRow } from "@contracts";
import { askToRemove } from "../frame/Dialog";
import { pathTo } from "../frame/route";
import { Command, swarmctl } from "../parts/Command";
import { Chips, Page } from "../parts/Layout";
import { List, useList } from "../parts/List";
import { Ago } from "../parts/Time";
import { UsedByList } from "../services/UsedByList";
import { DEPLOY_PATH, STACK_LABEL } from "../stacks/names";
import { pairsOf } from "../text/pairs";
import { usePermissions } from "../users/permissions";
import { askToChange, askToCreate } from "./dialogs";
import { KINDS, type Noun } from "./kinds";
import { RegistryLogins } from "./RegistryLogins";

export function StoredFilesPage({ noun }: { noun: Noun }) {
  const { title, permission, purpose } = KINDS[noun];
  const permissions = usePermissions();
  const list = useList(`Lists/${title}`, {});
  const remove = ({ id, name = "" }: FileRow) => askToRemove(noun, name, "Its data is lost.", () => KINDS[noun].remove(id));
  return (
    <Page
      title={title}
      actions={
        permissions.hasAnywhere(permission) && (
          <button class="primary" onClick={() => askToCreate(noun, permissions.neededLabels(permission))}>
            New {noun}
          </button>
        )
      }
    >
      <List
        title={`All ${noun}s`}
        list={list}
        rows={list.response?.rows}
        keyOf={(row) => row.id}
        empty={`There are no ${noun}s yet. ${purpose}`}
        guide="concepts/services"
        columns={[
          ["Name", (row) => (noun === "config" ? <a href={pathTo("configs", row.id)}>{row.name}</a> : row.name)],
          ["Used by", (row) => <UsedByList usedBy={row.used_by} />],
          ["Labels", (row) => <Chips of={pairsOf(row.labels)} />, "extra"],
          ["Created", (row) => <Ago time={row.created_at} />, "extra"],
          [
            "Actions",
            (row) =>
              permissions.has(permission, row.labels) && (
                <>
                  <ChangeButton noun={noun} row={row} />
                  <button class="destructive" onClick={() => remove(row)}>
                    Remove
                  </button>
                </>
              ),
            "buttons",
          ],
        ]}
      />
      {noun === "secret" && permissions.has("ADMINISTRATOR") && <RegistryLogins />}
      <Command line={swarmctl(noun, "ls")} />
    </Page>
  );
}

// A stack's next deployment would undo any other change than one of its files.
function ChangeButton({ noun, row }: { noun: Noun; row: FileRow }) {
  const stack = row.labels?.[STACK_LABEL];
  if (!row.used_by?.total) return null;
  return stack ? (
    <a class="button" href={pathTo("stacks", DEPLOY_PATH, stack)}>
      Edit the stack
    </a>
  ) : (
    <button onClick={() => askToChange(noun, row)}>Change</button>
  );
}

import type { ServiceRow } from "@contracts";
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { call } from "../api/client";
import { ask } from "../frame/Dialog";
import { Chips } from "../parts/Layout";
import { type Column } from "../parts/Table";
import { counted } from "../text/format";
import { usePermissions } from "../users/permissions";
import { restartService } from "./change";

/** Check boxes for the services of a list, and the buttons for those that are checked and in view. */
export function useSelection(rows: ServiceRow[] = []): { columns: Column<ServiceRow>[]; actions: ComponentChildren } {
  const permissions = usePermissions();
  const [ids, setIds] = useState<ServiceRow["id"][]>([]);
  const chosen = rows.filter(({ id }) => ids.includes(id));
  const box = ({ id, name = "", labels }: ServiceRow) =>
    permissions.has("OPERATOR", labels) && (
      <input
        type="checkbox"
        aria-label={`Select ${name}`}
        checked={ids.includes(id)}
        onChange={() => setIds(ids.includes(id) ? ids.filter((other) => other !== id) : [...ids, id])}
      />
    );

  function confirm(verb: string, effect: string, change: (id?: string) => Promise<unknown>) {
    const left = new Set(chosen); // a second attempt continues after an error
    async function run() {
      for (const service of left) {
        await change(service.id);
        left.delete(service);
      }
      setIds([]);
    }
    const body = (
      <>
        <Chips of={chosen.map(({ name = "" }) => name)} />
        <p>{effect}</p>
      </>
    );
    ask({ title: `${verb} ${counted(chosen.length, "service")}?`, body, submit: verb, isDangerous: verb === "Remove", run, done: "Done." });
  }
  const restart = () => confirm("Restart", "Their tasks are replaced, and jobs without a schedule run again.", restartService);
  const remove = () =>
    confirm("Remove", "Their tasks stop, and their specs and logs are lost.", (id) => call("Control/RemoveService", { service_id: id }));
  return {
    columns: permissions.hasAnywhere("OPERATOR") ? [["Select", box, "pick"]] : [],
    actions: chosen.length > 0 && (
      <>
        <button onClick={restart}>Restart {chosen.length}</button>
        <button class="destructive" onClick={remove}>
          Remove {chosen.length}
        </button>
      </>
    ),
  };
}

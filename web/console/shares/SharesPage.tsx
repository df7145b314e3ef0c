import type { RoleSetting, SetShareRequest } from "@contracts";
import { call } from "../api/client";
import { fail } from "../api/errors";
import { useWatch } from "../api/watch";
import { ask, askToRemove } from "../frame/Dialog";
import { pathTo } from "../frame/route";
import { Command } from "../parts/Command";
import { Check, Entries, Field } from "../parts/Form";
import { Page } from "../parts/Layout";
import { TableCard } from "../parts/List";
import { amounts, NANO, numberOf, rounded } from "../text/format";
import { usePermissions } from "../users/permissions";

const GIB = 1024 ** 3;

const AMOUNTS = [
  ["keep_nano_cpus", "Guaranteed cores", NANO],
  ["keep_memory_bytes", "Guaranteed memory in GiB", GIB],
  ["limit_nano_cpus", "Limit in cores", NANO],
  ["limit_memory_bytes", "Limit of memory in GiB", GIB],
] as const;

export function SharesPage() {
  const shares = useWatch("Shares/List", {});
  const canChange = usePermissions().has("OPERATOR");
  return (
    <Page
      title="Shares"
      actions={
        canChange && (
          <button class="primary" onClick={() => edit({})}>
            New share
          </button>
        )
      }
    >
      <TableCard
        title="All shares"
        of={shares}
        rows={shares.response?.roles?.map((role) => ({ ...role, ...role.setting }))}
        keyOf={(share) => share.name}
        guide="concepts/shares"
        empty="There are no shares. A share gives a team's services, which have the label skep.role, a weight, a guarantee and a limit."
        columns={[
          [
            "Name",
            ({ name = "" }) =>
              !name ? (
                "(no share)"
              ) : (
                <a href={`${pathTo("services")}?services.search=${encodeURIComponent(`skep.role=${name}`)}`}>{name}</a>
              ),
          ],
          ["Weight", (share) => share.weight, "number"],
          ["Dominant share", ({ share = 0 }) => `${rounded(100 * share)}%`, "extra number"],
          ["Reserved", (share) => amounts(share.used_nano_cpus, share.used_memory_bytes)],
          ["Guaranteed", (share) => amounts(share.keep_nano_cpus, share.keep_memory_bytes), "extra"],
          ["Limit", (share) => amounts(share.limit_nano_cpus, share.limit_memory_bytes)],
          [
            "Actions",
            (share) =>
              canChange &&
              share.name && (
                <>
                  <button onClick={() => edit(share)}>Edit</button>
                  {share.name !== "*" && (
                    <button class="destructive" onClick={() => remove(share)}>
                      Remove
                    </button>
                  )}
                </>
              ),
            "buttons",
          ],
        ]}
      />
      <Command line="swarmctl share ls" />
    </Page>
  );
}

function numberIn(entries: Entries, name: string, label: string): number {
  const value = Number(entries.text(name));
  return value >= 0 && value < 1e9 ? value : fail(`${label}: expected a number such as 1.5.`);
}

function requestOf(entries: Entries, name = entries.text("name")): SetShareRequest {
  const request: SetShareRequest = { name, weight: numberIn(entries, "weight", "Weight"), preempts: entries.has("preempts") };
  for (const [field, label, unit] of AMOUNTS) {
    const isUnlimited = field.startsWith("limit") && !entries.text(field).trim();
    request[field] = isUnlimited ? "-1" : String(Math.round(unit * numberIn(entries, field, label)));
  }
  return request;
}

const edit = (share: RoleSetting) =>
  ask({
    title: share.name ? `Edit the share ${share.name}` : "New share",
    body: (
      <>
        {!share.name && <Field label="Name" name="name" />}
        <Field label="Weight" name="weight" initial={String(share.weight ?? 1)} />
        {AMOUNTS.map(([field, label, unit]) => (
          <Field key={field} label={label} name={field} initial={share[field] && String(numberOf(share[field]) / unit)} isOptional />
        ))}
        <Check label="Preempt tasks of shares that hold more than is fair" name="preempts" initial={share.preempts} />
      </>
    ),
    submit: "Save",
    run: (entries) => call("Shares/Set", requestOf(entries, share.name)),
    done: "Saved the share.",
  });

const remove = ({ name = "" }: RoleSetting) =>
  askToRemove("share", name, "Its services keep running, without a guarantee or a limit.", () => call("Shares/Remove", { name }));

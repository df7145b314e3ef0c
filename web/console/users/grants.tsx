import type { Grant, Grant_Role } from "@contracts";
import { call } from "../api/client";
import { ask } from "../frame/Dialog";
import { Check, type Entries, Field } from "../parts/Form";
import { words } from "../text/format";

export function describeGrant(grant: Grant): string {
  const extras = (["shell", "screens", "secrets"] as const).filter((permission) => grant[permission]);
  return `${words(grant.role ?? "NONE")} of ${grant.label ?? "the cluster"}${extras.length ? `, with ${extras.join(", ")}` : ""}`;
}

/** Asks for a new grant, or changes one that has a role. The label identifies a grant, so it cannot change. */
export function editGrant(name: string, grant: Grant): void {
  const labelOf = (entries: Entries) => (grant.role ? grant.label : entries.text("label").trim());
  ask({
    title: grant.role ? `Role of ${name} for ${grant.label ?? "the cluster"}` : `Add a role for ${name}`,
    body: (
      <>
        <Field
          label="Role"
          name="role"
          options={["viewer", "operator", "administrator", "none"]}
          initial={words(grant.role ?? "VIEWER")}
          hint="A viewer has read-only access. An operator can also change services. An administrator can also assign roles."
        />
        {!grant.role && (
          <Field
            label="Label"
            name="label"
            initial={grant.label}
            hint="KEY=VALUE limits the role to objects with this label. Leave it empty for the whole cluster."
            isOptional
          />
        )}
        <Check label="Shell: commands and files in tasks" name="shell" initial={grant.shell} />
        <Check label="Screens: windows of tasks" name="screens" initial={grant.screens} />
        <Check label="Secrets: create them, and attach them to services" name="secrets" initial={grant.secrets} />
      </>
    ),
    submit: "Save",
    run: (entries) =>
      call("People/SetRole", {
        name,
        grant: {
          role: entries.text("role").toUpperCase() as Grant_Role,
          label: labelOf(entries),
          shell: entries.has("shell"),
          screens: entries.has("screens"),
          secrets: entries.has("secrets"),
        },
      }),
    done: `Changed the roles of ${name}.`,
  });
}

import type { Grant, Grant_Role } from "@contracts";
import { useCell } from "../api/cell";
import { connection } from "../api/client";
import { type Labels, pairsOf } from "../text/pairs";

export type Permission = Exclude<Grant_Role, "NONE"> | "shell" | "screens" | "secrets";

const ROLES: Grant_Role[] = ["NONE", "VIEWER", "OPERATOR", "ADMINISTRATOR"];

const gives = (grant: Grant, permission: Permission) =>
  permission === "shell" || permission === "screens" || permission === "secrets"
    ? grant[permission]
    : ROLES.indexOf(grant.role ?? "NONE") >= ROLES.indexOf(permission);

/** Decides what the page offers. The manager decides what is allowed. */
export function usePermissions() {
  const grants = useCell(connection.state).hello?.person?.grants ?? [];
  const scopes = (permission: Permission) => grants.filter((grant) => gives(grant, permission)).map((grant) => grant.label ?? "");
  return {
    /** For an object with these labels; without labels, for the whole cluster. */
    has: (permission: Permission, labels?: Labels) => scopes(permission).some((label) => !label || pairsOf(labels).includes(label)),
    hasAnywhere: (permission: Permission) => scopes(permission).length > 0,
    /** The labels that a new object needs for the permission to cover it. */
    neededLabels: (permission: Permission) => (scopes(permission).includes("") ? [] : scopes(permission).slice(0, 1)),
  };
}

export type Permissions = ReturnType<typeof usePermissions>;

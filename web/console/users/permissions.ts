import type { Grant, Grant_Role } from "@contracts";
import { useCell } from "../api/cell";
import { connection } from "../api/client";
import { type Labels, pairsOf } from "../text/pairs";

export type Right = Exclude<Grant_Role, "NONE"> | "shell" | "screens" | "secrets";

const ROLES: Grant_Role[] = ["NONE", "VIEWER", "OPERATOR", "ADMINISTRATOR"];

const gives = (grant: Grant, right: Right) =>
  right === "shell" || right === "screens" || right === "secrets"
    ? grant[right]
    : ROLES.indexOf(grant.role ?? "NONE") >= ROLES.indexOf(right);

/** Decides what the page offers. The manager decides what is allowed. */
export function useRights() {
  const grants = useCell(connection.state).hello?.person?.grants ?? [];
  const scopes = (right: Right) => grants.filter((grant) => gives(grant, right)).map((grant) => grant.label ?? "");
  return {
    /** For an object with these labels; without labels, for the whole cluster. */
    has: (right: Right, labels?: Labels) => scopes(right).some((label) => !label || pairsOf(labels).includes(label)),
    hasAnywhere: (right: Right) => scopes(right).length > 0,
    /** The labels that a new object needs for the right to cover it. */
    neededLabels: (right: Right) => (scopes(right).includes("") ? [] : scopes(right).slice(0, 1)),
  };
}

export type Rights = ReturnType<typeof useRights>;

import type { FieldChange, ServiceSpec } from "@contracts";
import type { Labels } from "../text/pairs";

export type Tree = Record<string, unknown>;

export const PROCESS_TYPE = "type.skep.io/skep.v1.ProcessSpec";
export const GUI_LABEL = "skep.gui";
export const AUTOSCALE_LABEL = "skep.autoscale";

// What these messages mean when they are absent. It differs from what they mean when they are empty.
const IMPLIED: Record<string, Tree> = { restart: { condition: "ANY" }, update: { parallelism: "1" }, rollback: { parallelism: "1" } };

/** The spec that `swarmctl service create` starts from. */
export const blankSpec = (labels: Labels): ServiceSpec => ({
  annotations: { labels },
  task: { container: {}, restart: { condition: "ANY" } },
  replicated: { replicas: "1" },
});

export const isProcess = (spec: ServiceSpec): boolean => spec.task?.generic !== undefined;
export const isTree = (value: unknown): value is Tree => typeof value === "object" && value !== null && !Array.isArray(value);

/** The paths of the fields in which two specs differ. */
export const differences = (one: unknown, other: unknown): string[] => changesBetween(one, other).map(({ field = "" }) => field);

const textOf = (value: unknown) => (typeof value === "string" ? value : JSON.stringify(value));

export function changesBetween(one: unknown, other: unknown, path: string[] = []): FieldChange[] {
  if (typeof one !== "object" && typeof other !== "object")
    return one === other ? [] : [{ field: path.join("."), from: textOf(one), to: textOf(other) }];
  const implied = IMPLIED[path.at(-1) ?? ""] ?? {};
  const [left, right] = [(one ?? implied) as Tree, (other ?? implied) as Tree];
  return Object.keys({ ...left, ...right }).flatMap((key) => changesBetween(left[key], right[key], [...path, key]));
}

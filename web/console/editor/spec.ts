import type { ServiceSpec } from "@contracts";
import type { Labels } from "../text/pairs";

export type Tree = Record<string, unknown>;

export const PROCESS_TYPE = "type.skep.io/skep.v1.ProcessSpec";
export const GUI_LABEL = "skep.gui";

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
export function differences(one: unknown, other: unknown, path: string[] = []): string[] {
  if (typeof one !== "object" && typeof other !== "object") return one === other ? [] : [path.join(".")];
  const implied = IMPLIED[path.at(-1) ?? ""] ?? {};
  const [left, right] = [(one ?? implied) as Tree, (other ?? implied) as Tree];
  return Object.keys({ ...left, ...right }).flatMap((key) => differences(left[key], right[key], [...path, key]));
}

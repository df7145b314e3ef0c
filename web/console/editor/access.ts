// How settings read and change a spec. Each one changes only its own fields, as its flag of swarmctl does.
import type { ProcessSpec, ServiceSpec } from "@contracts";
import { shapes } from "@shapes";
import { type Labels, labelsOf, pairsOf } from "../text/pairs";
import { type EntryNotation, type Names, plain, reference } from "./entries";
import { choice, type Notation, oneOf, whole } from "./notations";
import { get, isProcess, PROCESS_TYPE, put, type Tree } from "./spec";

export interface Context {
  names: Names;
  /** The spec that the service has in the cluster; absent for a new service. */
  stored?: ServiceSpec;
}

export interface Access {
  /** The entries of a list, or one value. */
  read: (spec: ServiceSpec, context: Context) => string[];
  write: (spec: ServiceSpec, values: string[], context: Context) => void;
  isList?: boolean;
  options?: string[];
  unset?: string;
}

export const GUI_LABEL = "skep.gui";
const GUI_CONSTRAINTS: Record<string, string> = {
  browser: "engine.labels.skep.gui.browser==yes",
  window: "engine.labels.skep.gui==window",
};
const MODES = ["replicated", "global", "replicated-job", "global-job"];

export const single = <T>(path: string, { show, parse, options, unset }: Notation<T>): Access => ({
  options,
  unset,
  read: (spec) => [show(get(spec, path) as T | undefined)],
  write: (spec, [value = ""]) => put(spec, path, parse(value)),
});

/** An edited name loses the stored image's digest, which would run the old build under the new tag. */
export const image: Access = {
  read: (spec) => [(get(spec, "program.image") as string | undefined) ?? ""],
  write(spec, [value = ""], { stored }) {
    const pinned = stored?.task?.container?.image ?? "";
    const [name, digest] = value.split("@");
    const isStale = value !== pinned && digest !== undefined && pinned.endsWith(`@${digest}`);
    put(spec, "program.image", (isStale ? name : value) || undefined);
  },
};

export function list<T>(path: string, { show, parse, carry }: EntryNotation<T>): Access {
  const entriesOf = (spec: ServiceSpec) => (get(spec, path) ?? []) as T[];
  return {
    isList: true,
    read: (spec, { names }) => entriesOf(spec).map((entry) => show(entry, names)),
    write(spec, values, { names }) {
      const before = new Map(entriesOf(spec).map((entry) => [show(entry, names), entry]));
      // An entry keeps the fields that its text cannot say, also when that text is edited in its place.
      const edited = (value: string, index: number) => {
        const old = values.length === before.size ? entriesOf(spec)[index] : undefined;
        const entry = parse(value, names);
        return carry && old && !values.includes(show(old, names)) ? carry(old, entry) : entry;
      };
      put(spec, path, values.length ? values.map((value, index) => before.get(value) ?? edited(value, index)) : undefined);
    },
  };
}

export const map = (path: string): Access => ({
  isList: true,
  read: (spec) => pairsOf(get(spec, path) as Labels | undefined),
  write: (spec, values) => put(spec, path, values.length ? labelsOf(values) : undefined),
});

/** One of some words, with more to change than one field. */
const switching = (
  options: string[],
  current: (spec: ServiceSpec) => string,
  change: (spec: ServiceSpec, to: string, context: Context) => void,
): Access => ({
  options,
  read: (spec) => [current(spec)],
  write(spec, [value = ""], context) {
    if (oneOf(options, value) !== current(spec)) change(spec, oneOf(options, value), context);
  },
});

// A dispatcher finds the secrets and configs of a process in this list.
function listReferences(spec: ServiceSpec): void {
  const { secrets = [], configs = [] } = (spec.task?.generic?.payload ?? {}) as ProcessSpec;
  const all = [
    ...secrets.map((secret) => ({ resource_id: secret.secret_id, resource_type: "SECRET" })),
    ...configs.map((config) => ({ resource_id: config.config_id, resource_type: "CONFIG" })),
  ];
  put(spec, "task.resource_references", all.length ? all : undefined);
}

export function references(kind: "secret" | "config"): Access {
  const entries = list(`program.${kind}s`, reference(kind));
  return {
    ...entries,
    write(spec, values, context) {
      entries.write(spec, values, context);
      if (isProcess(spec)) listReferences(spec);
    },
  };
}

export const runtime = switching(
  ["container", "process"],
  (spec) => (isProcess(spec) ? "process" : "container"),
  (spec, to) => {
    const fields = shapes[to === "process" ? "ProcessSpec" : "ContainerSpec"] ?? {};
    const shared = Object.fromEntries(Object.entries((get(spec, "program") ?? {}) as Tree).filter(([name]) => name in fields));
    put(spec, "task.container", to === "container" ? shared : undefined);
    put(spec, "task.generic", to === "process" ? { kind: "process", payload: { "@type": PROCESS_TYPE, ...shared } } : undefined);
    listReferences(spec);
  },
);

const fieldOfMode = (name: string) => name.replace("-", "_");

export const mode = switching(
  MODES,
  (spec) => MODES.find((name) => fieldOfMode(name) in spec) ?? "replicated",
  (spec, to) => {
    const wasJob = Boolean(spec.replicated_job ?? spec.global_job);
    const counts: Tree = { replicated: { replicas: "1" }, "replicated-job": { max_concurrent: "1", total_completions: "1" } };
    for (const name of MODES) put(spec, fieldOfMode(name), name === to ? (counts[name] ?? {}) : undefined);
    if (wasJob !== to.endsWith("job")) put(spec, "task.restart.condition", wasJob ? "ANY" : "ON_FAILURE");
  },
);

export const replicas: Access = {
  read: (spec) => [whole.show(spec.replicated_job?.total_completions ?? spec.replicated?.replicas)],
  write(spec, [value = ""], { stored }) {
    const job = spec.replicated_job;
    if (job && !stored && job.max_concurrent === job.total_completions) put(spec, "replicated_job.max_concurrent", whole.parse(value));
    put(spec, job ? "replicated_job.total_completions" : "replicated.replicas", whole.parse(value));
  },
};

const condition = choice("NONE", "ON_FAILURE", "ANY");
export const restartCondition = single("task.restart.condition", {
  ...condition,
  parse: (typed) => condition.parse(typed === "failure" ? "on-failure" : typed),
});

export const labels = map("annotations.labels");
export const constraints = list("task.placement.constraints", plain);

export const gui = switching(
  ["", ...Object.keys(GUI_CONSTRAINTS)],
  (spec) => spec.annotations?.labels?.[GUI_LABEL] ?? "",
  (spec, to, context) => {
    const otherLabels = labels.read(spec, context).filter((pair) => !pair.startsWith(`${GUI_LABEL}=`));
    const otherConstraints = constraints.read(spec, context).filter((text) => !Object.values(GUI_CONSTRAINTS).includes(text));
    labels.write(spec, otherLabels.concat(to ? `${GUI_LABEL}=${to}` : []), context);
    constraints.write(spec, otherConstraints.concat(GUI_CONSTRAINTS[to] ?? []), context);
  },
);

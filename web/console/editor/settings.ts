// Each setting is a field of the form and a flag of `swarmctl service create`. Flags apply in this order.
import type { ServiceSpec } from "@contracts";
import {
  type Access,
  constraints,
  gui,
  image,
  labels,
  list,
  map,
  mode,
  references,
  replicas,
  restartCondition,
  runtime,
  single,
} from "./access";
import { mount, type Names, network, plain, port, preference, variable } from "./entries";
import { choice, cpus, duration, healthCommand, limit, size, text, truth, whole } from "./notations";
import { isProcess } from "./spec";

export interface Setting extends Access {
  label: string;
  flag: string;
  aliases: string[];
  example?: string;
  appliesTo?: (spec: ServiceSpec) => boolean;
  /** An update cannot change it. */
  isFixed?: boolean;
  /** The list is a command's words, which an update replaces as a whole. Other lists have FLAG-add and FLAG-rm. */
  isWords?: boolean;
  /** Commas separate the fields of one entry, and not entries. */
  hasFields?: boolean;
  /** What FLAG-rm takes to remove an entry, if not the whole entry. */
  keyOf?: (entry: string) => string;
  /** The kind of object that entries name. Such entries may share a key. */
  refersTo?: keyof Names;
}

function setting(label: string, flags: string, access: Access, more: Partial<Setting> = {}): Setting {
  const [flag = "", ...aliases] = flags.split(" ");
  return { label, flag, aliases, ...access, ...more };
}

const before = (separator: string) => (entry: string) => entry.split(separator)[0] ?? "";
const ofContainers = { appliesTo: (spec: ServiceSpec) => !isProcess(spec) };
const ofReplicas = { appliesTo: (spec: ServiceSpec) => !spec.global && !spec.global_job };
const ofLasting = { appliesTo: (spec: ServiceSpec) => !spec.replicated_job && !spec.global_job };
const pairs = { keyOf: before("="), example: "KEY=VALUE" };
const files = { keyOf: before(":"), example: "NAME or NAME:TARGET" };

export const GROUPS: Record<string, Setting[]> = {
  "What runs": [
    setting("Name", "--name", single("annotations.name", text), { isFixed: true, example: "web" }),
    setting("Runtime", "--runtime", runtime, { isFixed: true }),
    setting("Image", "--image", image, { ...ofContainers, example: "nginx:alpine" }),
    setting("Command", "--command", list("program.command", plain), { isWords: true }),
    setting("Arguments", "--args", list("program.args", plain), { isWords: true }),
  ],
  "How many, and how large": [
    setting("Mode", "--mode", mode, { isFixed: true }),
    setting("Replicas", "--replicas", replicas, ofReplicas),
    setting("Reserved CPU", "--cpu-reservation --reserve-cpu", single("task.resources.reservations.nano_cpus", cpus), {
      example: "0.5",
    }),
    setting("Reserved memory", "--memory-reservation --reserve-memory", single("task.resources.reservations.memory_bytes", size), {
      example: "512m",
    }),
    setting("CPU limit", "--cpu-limit --limit-cpu", single("task.resources.limits.nano_cpus", cpus)),
    setting("Memory limit", "--memory-limit --limit-memory", single("task.resources.limits.memory_bytes", size)),
    setting("Tasks at a time", "--max-concurrent", single("replicated_job.max_concurrent", whole), {
      appliesTo: (spec) => !!spec.replicated_job,
    }),
  ],
  "Environment and labels": [
    setting("Environment", "--env -e", list("program.env", variable), pairs),
    setting("Labels", "--label -l", labels, pairs),
    setting("Container labels", "--container-label", map("program.labels"), { ...pairs, ...ofContainers }),
  ],
  "Ports and networks": [
    setting("Published ports", "--publish -p", list("endpoint.ports", port), { hasFields: true, example: "8080:80" }),
    setting("Networks", "--network", list("task.networks", network), { refersTo: "network" }),
    setting("Endpoint mode", "--endpoint-mode", single("endpoint.mode", choice("VIP", "DNSRR"))),
    setting("Host name", "--hostname", single("program.hostname", text)),
  ],
  "Mounts, secrets and configs": [
    setting("Mounts", "--mount", list("program.mounts", mount), {
      hasFields: true,
      keyOf: (entry) => mount.parse(entry).target ?? "",
      example: "type=volume,source=data,target=/data",
    }),
    setting("Secrets", "--secret", references("secret"), { ...files, refersTo: "secret" }),
    setting("Configs", "--config", references("config"), { ...files, refersTo: "config" }),
  ],
  Placement: [
    setting("Constraints", "--constraint", constraints, { example: "node.labels.disk==ssd" }),
    setting("Preferences", "--placement-pref", list("task.placement.preferences", preference), { example: "spread=node.labels.zone" }),
    setting("Most tasks on a node", "--replicas-max-per-node", single("task.placement.max_replicas", limit), ofReplicas),
  ],
  "Health and restarts": [
    setting("Health command", "--health-cmd", single("program.healthcheck.test", healthCommand), ofContainers),
    setting("Health interval", "--health-interval", single("program.healthcheck.interval", duration), {
      ...ofContainers,
      example: "30s",
    }),
    setting("Restart condition", "--restart-condition", restartCondition),
    setting("Restart delay", "--restart-delay", single("task.restart.delay", duration), { example: "5s" }),
    setting("Most restarts", "--restart-max-attempts", single("task.restart.max_attempts", limit)),
    setting("Time to stop", "--stop-grace-period", single("program.stop_grace_period", duration), { example: "10s" }),
  ],
  Updates: [
    setting("Parallelism", "--update-parallelism", single("update.parallelism", whole), ofLasting),
    setting("Update delay", "--update-delay", single("update.delay", duration), { ...ofLasting, example: "10s" }),
    setting("Order", "--update-order", single("update.order", choice("STOP_FIRST", "START_FIRST")), ofLasting),
    setting(
      "On failure",
      "--update-on-failure --update-failure-action",
      single("update.failure_action", choice("PAUSE", "CONTINUE", "ROLLBACK")),
      ofLasting,
    ),
  ],
  "User, directory and GUI": [
    setting("User", "--user -u", single("program.user", text)),
    setting("Working directory", "--workdir -w", single("program.dir", text)),
    setting("Read-only root", "--read-only", single("program.read_only", truth)),
    setting("GUI", "--gui", gui, { isFixed: true }),
  ],
};

export const SETTINGS = Object.values(GROUPS).flat();

export const applies = (one: Setting, spec: ServiceSpec): boolean => one.appliesTo?.(spec) ?? true;

/** Whether the flag stands without a value. */
export const isSwitch = (one: Setting): boolean => one.options === truth.options;

// The layout of the form. Each field is a flag of `swarmctl service create`; a manager parses and formats its values.
import type { ServiceSpec } from "@contracts";
import type { Names } from "./names";
import { isProcess } from "./spec";

export interface Setting {
  label: string;
  flag: string;
  example?: string;
  appliesTo?: (spec: ServiceSpec) => boolean;
  /** An update cannot change it. */
  isFixed?: boolean;
  /** It has one row for each entry. */
  isList?: boolean;
  /** Its value is a command with shell quoting. */
  isCommand?: boolean;
  /** The objects that its entries name. */
  refersTo?: keyof Names;
}

const setting = (label: string, flag: string, more: Partial<Setting> = {}): Setting => ({ label, flag, ...more });
const list = (label: string, flag: string, more: Partial<Setting>) => setting(label, flag, { isList: true, ...more });

const ofContainers = { appliesTo: (spec: ServiceSpec) => !isProcess(spec) };
const ofReplicas = { appliesTo: (spec: ServiceSpec) => !spec.global && !spec.global_job };
const exceptJobs = { appliesTo: (spec: ServiceSpec) => !spec.replicated_job && !spec.global_job };
const pairs = { example: "KEY=VALUE" };
const files = { example: "NAME or NAME:TARGET" };

export const GROUPS: Record<string, Setting[]> = {
  Service: [
    setting("Name", "--name", { isFixed: true, example: "web" }),
    setting("Runtime", "--runtime", { isFixed: true }),
    setting("Image", "--image", { ...ofContainers, example: "nginx:alpine" }),
    setting("Command", "--command", { isCommand: true }),
    setting("Arguments", "--args", { isCommand: true }),
  ],
  "Scale and resources": [
    setting("Mode", "--mode", { isFixed: true }),
    setting("Replicas", "--replicas", ofReplicas),
    setting("Reserved CPU", "--cpu-reservation", { example: "0.5" }),
    setting("Reserved memory", "--memory-reservation", { example: "512m" }),
    setting("CPU limit", "--cpu-limit"),
    setting("Memory limit", "--memory-limit"),
    setting("Autoscaling", "--autoscale", { appliesTo: (spec) => !!spec.replicated, example: "min=2,max=10,cpu=70%" }),
    setting("Max concurrent tasks", "--max-concurrent", { appliesTo: (spec) => !!spec.replicated_job }),
    setting("Schedule", "--schedule", { appliesTo: (spec) => !!(spec.replicated_job ?? spec.global_job) }),
    setting("Time zone", "--time-zone", { appliesTo: (spec) => !!(spec.replicated_job ?? spec.global_job) }),
  ],
  "Environment and labels": [
    list("Environment", "--env", pairs),
    list("Labels", "--label", pairs),
    list("Container labels", "--container-label", { ...pairs, ...ofContainers }),
  ],
  "Ports and networks": [
    list("Published ports", "--publish", { example: "8080:80" }),
    list("Routes", "--route", { example: "shop.example.com:8080" }),
    setting("Route certificate", "--route-certificate", { example: "NAME of a secret" }),
    list("Networks", "--network", { refersTo: "networks" }),
    setting("Endpoint mode", "--endpoint-mode"),
    setting("Hostname", "--hostname"),
  ],
  "Mounts, secrets and configs": [
    list("Mounts", "--mount", { example: "type=volume,source=data,target=/data" }),
    list("Secrets", "--secret", { ...files, refersTo: "secrets" }),
    list("Configs", "--config", { ...files, refersTo: "configs" }),
  ],
  Placement: [
    list("Constraints", "--constraint", { example: "node.labels.disk==ssd" }),
    list("Preferences", "--placement-pref", { example: "spread=node.labels.zone" }),
    setting("Max replicas per node", "--replicas-max-per-node", ofReplicas),
  ],
  "Health and restarts": [
    setting("Health command", "--health-cmd", ofContainers),
    setting("Health interval", "--health-interval", { ...ofContainers, example: "30s" }),
    setting("Restart condition", "--restart-condition"),
    setting("Restart delay", "--restart-delay", { example: "5s" }),
    setting("Max restart attempts", "--restart-max-attempts"),
    setting("Stop grace period", "--stop-grace-period", { example: "10s" }),
  ],
  Updates: [
    setting("Parallelism", "--update-parallelism", exceptJobs),
    setting("Update delay", "--update-delay", { ...exceptJobs, example: "10s" }),
    setting("Order", "--update-order", exceptJobs),
    setting("Canaries", "--update-canary", { appliesTo: (spec) => !!spec.replicated, example: "1,promote-after=5m" }),
    setting("On failure", "--update-on-failure", exceptJobs),
  ],
  "Host options": [
    setting("Privileged", "--privileged", ofContainers),
    list("Devices", "--device", { ...ofContainers, example: "/dev/ttyUSB0" }),
    list("Security options", "--security-opt", { ...ofContainers, example: "no-new-privileges" }),
    setting("Size of /dev/shm", "--shm-size", { example: "256m" }),
  ],
  "User, directory and GUI": [
    setting("User", "--user"),
    setting("Working directory", "--workdir"),
    setting("Read-only root", "--read-only"),
    setting("GUI", "--gui", { isFixed: true }),
  ],
};

export const SETTINGS = Object.values(GROUPS).flat();

export const applies = (one: Setting, spec: ServiceSpec): boolean => one.appliesTo?.(spec) ?? true;

import type { ServiceRow, ServiceRow_State } from "@contracts";
import { State, type Tone } from "../parts/State";
import { count, numberOf, outOf, words } from "../text/format";

const TONES: Record<ServiceRow_State, Tone> = {
  UNKNOWN: "idle",
  FAILING: "bad",
  UNSTABLE: "bad",
  PAUSED: "warning",
  WAITING: "warning",
  UPDATING: "busy",
  STARTING: "busy",
  RUNNING: "good",
  COMPLETE: "good",
  SCHEDULED: "good",
  STOPPED: "idle",
};

export function ServiceState({ service: { state = "UNKNOWN" } }: { service: ServiceRow }) {
  return <State tone={TONES[state]}>{words(state)}</State>;
}

export const taskCount = (service: ServiceRow): string =>
  outOf(service.mode?.endsWith("job") ? service.completed_tasks : service.running_tasks, service.wanted_tasks) +
  (numberOf(service.lost_tasks) > 0 ? ` (${count(service.lost_tasks)} lost)` : "");

export const portsOf = ({ ports = [], labels }: ServiceRow): string[] => [
  ...ports.map((port) => `${port.published_port ?? "any"}:${port.target_port ?? 0}/${words(port.protocol ?? "TCP")}`),
  ...(labels?.["skep.ports"]?.split(",") ?? []),
];

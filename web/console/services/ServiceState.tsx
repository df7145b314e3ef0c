import type { ServiceRow, ServiceRow_State } from "@contracts";
import { State, type Tone } from "../parts/State";
import { count, NOTHING, numberOf, outOf, words } from "../text/format";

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

/** A service without a running task is red, whatever has caused that. */
export const toneOfService = ({ state = "UNKNOWN", is_down: isDown }: ServiceRow): Tone =>
  isDown && TONES[state] === "warning" ? "bad" : TONES[state];

export function ServiceState({ service }: { service: ServiceRow }) {
  return <State tone={toneOfService(service)}>{words(service.state ?? "UNKNOWN")}</State>;
}

export const taskCount = (service: ServiceRow): string =>
  outOf(service.mode?.endsWith("job") ? service.completed_tasks : service.running_tasks, service.wanted_tasks) +
  (numberOf(service.lost_tasks) > 0 ? ` (${count(service.lost_tasks)} lost)` : "");

const portsOf = ({ ports = [], labels }: ServiceRow): string[] => [
  ...ports.map((port) => `${port.published_port ?? "any"}:${port.target_port ?? 0}/${words(port.protocol ?? "TCP")}`),
  ...(labels?.["skep.ports"]?.split(",") ?? []),
];

/** A TCP port of the ingress responds on this manager too, so it is a link. */
export function Ports({ service }: { service: ServiceRow }) {
  const texts = portsOf(service);
  return (
    <span class="chips">
      {texts.length === 0 && NOTHING}
      {texts.map((text, index) => {
        const { published_port: port, target_port: target, protocol, publish_mode: mode } = service.ports?.[index] ?? {};
        const url = port && !protocol && !mode && `http${target === 443 ? "s" : ""}://${location.hostname}:${port}`;
        return (
          <code key={text}>
            {url ? (
              <a href={url} target="_blank" rel="noreferrer">
                {text}
              </a>
            ) : (
              text
            )}
          </code>
        );
      })}
    </span>
  );
}

import type { ProcessSpec, ServiceSpec } from "@contracts";
import type { ComponentChildren } from "preact";
import { AUTOSCALE_LABEL } from "../editor/spec";
import { Chips } from "../parts/Layout";
import { amounts } from "../text/format";
import { splitPair } from "../text/pairs";

/** The main settings of a spec. Variables appear without their values, because others may see the screen. */
export function settingsOf({ task = {}, annotations }: ServiceSpec): Record<string, ComponentChildren> {
  const { env, secrets, configs, mounts } = task.container ?? (task.generic?.payload as ProcessSpec | undefined) ?? {};
  const { reservations, limits } = task.resources ?? {};
  const chips = (texts?: string[]) => texts && <Chips of={texts} />;
  const optional = {
    Autoscaling: annotations?.labels?.[AUTOSCALE_LABEL],
    Canaries: annotations?.labels?.["skep.canary"],
    Variables: chips(env?.map((pair) => splitPair(pair)[0])),
    Secrets: chips(secrets?.map((secret) => secret.secret_name ?? "")),
    Configs: chips(configs?.map((config) => config.config_name ?? "")),
    Mounts: chips(mounts?.map(({ source, target }) => [source, target].filter(Boolean).join(":"))),
    Constraints: chips(task.placement?.constraints),
  };
  return {
    Reserved: amounts(reservations?.nano_cpus, reservations?.memory_bytes),
    Limits: amounts(limits?.nano_cpus, limits?.memory_bytes),
    ...Object.fromEntries(Object.entries(optional).filter(([, value]) => value)),
  };
}

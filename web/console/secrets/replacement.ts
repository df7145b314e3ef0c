// A secret or config never changes. Its services are switched to a new one, which their tasks see under the same path.
import type { ServiceSpec } from "@contracts";

/** db-password becomes db-password.2, and that db-password.3. */
export function nextName(name: string): string {
  const [, stem = name, number = "1"] = /^(.+)\.(\d{1,6})$/.exec(name) ?? [];
  return `${stem}.${Number(number) + 1}`;
}

export function referencesTo({ task }: ServiceSpec, id: string) {
  const { secrets = [], configs = [] } = task?.container ?? {};
  return [...secrets.filter((secret) => secret.secret_id === id), ...configs.filter((config) => config.config_id === id)];
}

export function withReplacement(spec: ServiceSpec, oldId: string, { id, name }: { id?: string; name: string }): ServiceSpec {
  const copy = structuredClone(spec);
  for (const reference of referencesTo(copy, oldId)) {
    Object.assign(reference, "secret_id" in reference ? { secret_id: id, secret_name: name } : { config_id: id, config_name: name });
  }
  return copy;
}

// Secrets and configs are both files that the cluster stores for tasks.
import type { ConfigSpec } from "@contracts";
import { call } from "../api/client";

export const KINDS = {
  secret: {
    title: "Secrets",
    permission: "secrets",
    maxBytes: 500 * 1024,
    purpose: "A secret is a password or a key that only tasks can read.",
    specOf: async (id?: string) => (await call("Control/GetSecret", { secret_id: id })).secret?.spec,
    create: async (spec: ConfigSpec) => (await call("Control/CreateSecret", { spec })).secret?.id,
    remove: (id?: string) => call("Control/RemoveSecret", { secret_id: id }),
  },
  config: {
    title: "Configs",
    permission: "OPERATOR",
    maxBytes: 1000 * 1024,
    purpose: "A config is a file that the cluster mounts into tasks.",
    specOf: async (id?: string) => (await call("Control/GetConfig", { config_id: id })).config?.spec,
    create: async (spec: ConfigSpec) => (await call("Control/CreateConfig", { spec })).config?.id,
    remove: (id?: string) => call("Control/RemoveConfig", { config_id: id }),
  },
} as const;

export type Noun = keyof typeof KINDS;

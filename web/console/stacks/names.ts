import type { ServiceRow } from "@contracts";

export const STACK_LABEL = "com.docker.stack.namespace";

/** The deploy page is below #/stacks, at a name that no stack can have. */
export const DEPLOY_PATH = "_deploy";

/** The stack that a role's label limits it to, if it does. */
export const stackOfRole = ([label = ""]: string[]): string =>
  label.startsWith(`${STACK_LABEL}=`) ? label.slice(STACK_LABEL.length + 1) : "";

/** Whether a stop has reached the service, or is about to. */
export const isStopped = ({ labels }: ServiceRow): boolean => ["true", "stopping"].includes(labels?.["skep.stopped"] ?? "");

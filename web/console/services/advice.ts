import type { Reason_Kind } from "@contracts";

const edit = ["Edit the service", "edit"] as const;
const logs = ["View logs", "logs"] as const;

/** The tabs of the service on which each kind of problem is examined or fixed. */
export const TABS_FOR: Partial<Record<Reason_Kind, (readonly [title: string, tab: string])[]>> = {
  FAILED: [logs, edit],
  UNSTABLE: [logs, edit],
  BACKOFF: [logs, edit],
  GIVEN_UP: [logs, edit],
  UPDATE_PAUSED: [logs, edit],
  RUN_FAILED: [logs, edit],
  ROUTE: [logs, edit],
  IMAGE: [edit],
  REJECTED: [edit],
  NOT_STARTED: [edit],
  NO_NODE: [edit],
  NO_ELIGIBLE_NODE: [edit],
  NETWORK: [edit],
  SCHEDULE: [edit],
};

/** The same for the sections of the menu. */
export const SECTION_FOR: Partial<Record<Reason_Kind, string>> = {
  NO_NODE: "nodes",
  NO_ELIGIBLE_NODE: "nodes",
  NODE_DOWN: "nodes",
  NO_AGENT_REPORT: "nodes",
  NODE_NETWORK: "nodes",
  NO_SHARE: "shares",
  VOLUME_OPERATION: "volumes",
  ROUTE: "routes",
  SITE_CERTIFICATE: "routes",
  IMAGE: "secrets",
};

/** A manager's advice without the sentences that need a terminal. Links and buttons take their place, except for volumes. */
export const withoutCommands = (advice = ""): string =>
  advice
    .split(/(?<=\.) /)
    .filter((sentence) => sentence.includes("swarmctl volume") || !/swarmctl|\s--\w/.test(sentence))
    .join(" ");

import type { EnabledSubsystems } from "@contracts";
import { useWatch } from "../api/watch";
import { type Permissions, usePermissions } from "../users/permissions";

/** The icon is an SVG path on a grid of 24. */
const section = (path: string, title: string, isFor: (permissions: Permissions) => boolean, icon: string) => ({ path, title, isFor, icon });

const viewers = (permissions: Permissions) => permissions.hasAnywhere("VIEWER");
const clusterViewers = (permissions: Permissions) => permissions.has("VIEWER");

/** The sections, by the headings of the menu. */
export const SECTIONS = {
  "": [
    section("", "Cluster", viewers, "M4 4h6v8H4zm10 0h6v4h-6zm0 8h6v8h-6zM4 16h6v4H4z"),
    section("alerts", "Alerts", viewers, "M4 17h16l-2-3v-4a6 6 0 0 0-12 0v4zm6 4h4"),
  ],
  Workloads: [
    section("stacks", "Stacks", viewers, "m12 3 9 4.5-9 4.5-9-4.5zM3 12l9 4.5 9-4.5M3 16.5l9 4.5 9-4.5"),
    section("catalog", "Catalog", viewers, "M4 4h6v6H4zm10 0h6v6h-6zM4 14h6v6H4zm13 0v6m-3-3h6"),
    section("services", "Services", viewers, "m12 3 8 4v10l-8 4-8-4V7zM4 7l8 4 8-4m-8 4v10"),
    section("images", "Images", viewers, "M3 7h18v12H3zm3-3h12M8 11v4m4-4v4m4-4v4"),
    section("pipelines", "Pipelines", viewers, "M3 4h18l-7 8v7l-4 2v-9z"),
    section("frameworks", "Frameworks", clusterViewers, "M9 3h6v5H9zM3 16h6v5H3zm12 0h6v5h-6zm-3-8v4m-6 4v-4h12v4"),
  ],
  Capacity: [
    section("nodes", "Nodes", clusterViewers, "M3 4h18v6H3zm0 10h18v6H3zm4-7h1M7 17h1"),
    section("managers", "Managers", clusterViewers, "m3 7 5 4 4-7 4 7 5-4-2 12H5z"),
    section("shares", "Shares", clusterViewers, "M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18v9l7 5"),
  ],
  Data: [
    section("volumes", "Volumes", clusterViewers, "M4 6c0-4 16-4 16 0S4 10 4 6v12c0 4 16 4 16 0V6M4 12c0 4 16 4 16 0"),
    section("secrets", "Secrets", viewers, "M5 11h14v10H5zm3 0V7a4 4 0 0 1 8 0v4"),
    section("configs", "Configs", viewers, "M5 3h9l5 5v13H5zm4 9h6m-6 4h6"),
    section("streams", "Streams", clusterViewers, "M3 6c6-5 12 5 18 0M3 12c6-5 12 5 18 0M3 18c6-5 12 5 18 0"),
    section("coordination", "Coordination", clusterViewers, "M5 3v15h8M5 8h8m0-3h7v6h-7zm0 10h7v6h-7z"),
  ],
  Traffic: [
    section("networks", "Networks", viewers, "M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18c-5 5-5 13 0 18 5-5 5-13 0-18M3 12h18"),
    section("routes", "Routes", viewers, "M3 12h7l5-6h6m-11 6 5 6h6M18 3l3 3-3 3m0 6 3 3-3 3"),
    section("dataplane", "Data plane", clusterViewers, "M13 3 5 14h6l-1 7 9-11h-7z"),
  ],
  Access: [
    section(
      "users",
      "Users",
      (permissions) => permissions.hasAnywhere("ADMINISTRATOR"),
      "M9 4a3 3 0 1 0 0 7 3 3 0 0 0 0-7M3 20c0-7 12-7 12 0m1-16c4 1 4 6 0 7m2 4q3 1 3 5",
    ),
    section("tokens", "Tokens", viewers, "M11 13a4 4 0 1 0-6 6 4 4 0 0 0 6-6l9-9m-4 4 3 3"),
    section("audit", "Audit log", (permissions) => permissions.has("ADMINISTRATOR"), "M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18m0 4v5l3 3"),
  ],
};

/** All sections. The last two are at the bottom of the menu. */
export const ALL_SECTIONS = [
  ...Object.values(SECTIONS).flat(),
  section("account", "Account", () => true, ""),
  section("guides", "Guides", () => true, ""),
];

const SUBSYSTEMS: Record<string, keyof EnabledSubsystems | undefined> = {
  pipelines: "streams",
  streams: "streams",
  coordination: "coordination",
  frameworks: "offers",
  dataplane: "data_plane",
};

/** The sections that the user may open, and those of them whose subsystem is on. A leader of 0.3.0 does not tell, so all are shown. */
export function useSections() {
  const permissions = usePermissions();
  const { response, code } = useWatch("Lists/Subsystems", viewers(permissions) && {});
  const allowed = ALL_SECTIONS.filter(({ isFor }) => isFor(permissions));
  const shown = allowed.filter(({ path }) => {
    const subsystem = SUBSYSTEMS[path];
    return !subsystem || code !== undefined || response?.[subsystem];
  });
  return { allowed, shown };
}

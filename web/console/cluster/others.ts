import type { ClusterStatusResponse, Incident } from "@contracts";
import { useWatch } from "../api/watch";
import { counted } from "../text/format";

export type OtherTrouble = Pick<Incident, "subject" | "summary" | "page">;

/** The problems that the lists of services, nodes and managers do not show. */
export function useOtherTroubles(seesCluster: boolean, status?: ClusterStatusResponse) {
  const incidents = useWatch("Alerts/ListIncidents", seesCluster && {});
  const streams = useWatch("StreamsOverview/Status", seesCluster && {});
  const coordination = useWatch("CoordinationOverview/Status", seesCluster && {});
  const troubles: OtherTrouble[] = [
    ...(incidents.response?.incidents?.filter(({ kind }) => kind === "disk") ?? []),
    ...firstOf("Cloned machines", "nodes", status?.clone_problems),
    ...firstOf("Routes", "routes", status?.route_problems, status?.more_route_problems),
    ...firstOf("Volumes", "volumes", status?.volume_problems),
    ...firstOf("Images", "managers", status?.image_problems),
    ...firstOf("Alerts", "alerts", status?.alert_problems),
  ];
  if (streams.response?.brokers && !streams.response.is_healthy)
    troubles.push({ subject: "Streams", page: "streams", summary: streams.response.findings?.[0]?.text });
  if (coordination.response?.addresses && !coordination.response.has_leader) {
    troubles.push({ subject: "Coordination", page: "coordination", summary: "It has no leader, so clients cannot write." });
  }
  return { troubles, watched: [incidents, streams, coordination] };
}

function firstOf(subject: string, page: string, [first, ...rest]: string[] = [], unlisted = 0): OtherTrouble[] {
  const more = rest.length + unlisted;
  return first ? [{ subject, page, summary: more ? `${first} (and ${counted(more, "more problem")})` : first }] : [];
}

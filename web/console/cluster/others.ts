import type { Incident } from "@contracts";
import { useWatch } from "../api/watch";

export type OtherTrouble = Pick<Incident, "subject" | "summary" | "page">;

/** The problems that the lists of services, nodes and managers do not show. */
export function useOtherTroubles(seesCluster: boolean) {
  const incidents = useWatch("Alerts/ListIncidents", seesCluster && {});
  const streams = useWatch("StreamsOverview/Status", seesCluster && {});
  const coordination = useWatch("CoordinationOverview/Status", seesCluster && {});
  const troubles: OtherTrouble[] =
    incidents.response?.incidents?.filter(({ kind }) => kind === "certificate" || kind === "backup" || kind === "disk") ?? [];
  if (streams.response?.brokers && !streams.response.is_healthy)
    troubles.push({ subject: "Streams", page: "streams", summary: streams.response.findings?.[0]?.text });
  if (coordination.response?.addresses && !coordination.response.has_leader) {
    troubles.push({ subject: "Coordination", page: "coordination", summary: "It has no leader, so clients cannot write." });
  }
  return { troubles, watched: [incidents, streams, coordination] };
}

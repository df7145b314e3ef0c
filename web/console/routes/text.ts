import type { HttpRoute, RouteRow, SiteCertificateStatus } from "@contracts";
import { counted, NOTHING, rounded } from "../text/format";

/** Stands for the routes without a host, in names and in the console's addresses. */
export const ANY_HOST = "*";

const DAY_MS = 86_400_000;
const SOURCES = { NONE: "none", ACME: "ACME", SECRET: "secret", PRIVATE_CA: "private CA" };

export const nameOf = ({ host = ANY_HOST, path = "/" }: HttpRoute = {}): string => host + (path === "/" ? "" : path);

/** The address of a route's site; none if it has no single host. A label cannot make it lead to another host or scheme. */
export function siteOf({ route: { host = "", path = "/", http, https } = {}, certificate, is_http_only }: RouteRow): string | undefined {
  if (!/^[a-z0-9._-]+$/.test(host) || !path.startsWith("/")) return undefined;
  return `${https && ((certificate?.source && !is_http_only) || !http) ? "https" : "http"}://${host}${path}`;
}

export function certificateText(status: SiteCertificateStatus | undefined, now: number): string {
  if (!status) return NOTHING;
  if (!status.not_after) return status.progress ? "pending" : "none";
  const days = Math.floor((Date.parse(status.not_after) - now) / DAY_MS);
  const left = days < 0 ? "expired" : days === 0 ? "less than a day left" : `${counted(days, "day")} left`;
  return `${SOURCES[status.source ?? "NONE"]}, ${left}`;
}

export const latency = (seconds = 0): string =>
  seconds <= 0 ? NOTHING : seconds < 1 ? `${rounded(seconds * 1000)} ms` : `${rounded(seconds)} s`;

import type { ServiceSpec, UpdateServiceRequest_Rollback } from "@contracts";
import { call } from "../api/client";

/** Changes the spec that the service has at this moment. */
export async function changeService(
  id: string | undefined,
  change: (spec: ServiceSpec) => ServiceSpec,
  rollback?: UpdateServiceRequest_Rollback,
): Promise<void> {
  const { service } = await call("Control/GetService", { service_id: id });
  await call("Control/UpdateService", {
    service_id: id,
    service_version: service?.meta?.version,
    spec: change(service?.spec ?? {}),
    rollback,
  });
}

export const restartService = (id?: string): Promise<void> =>
  changeService(id, (spec) => ({ ...spec, task: { ...spec.task, force_update: String(BigInt(spec.task?.force_update ?? 0) + 1n) } }));

import type { ServiceSpec } from "@contracts";
import type { call } from "../api/client";
import { Refused } from "../api/errors";

const PULL_LABEL = "skep.pull";

// The cluster has no digest for the tag, or its managers are of a release that cannot look for one.
const UNRESOLVED = ["NotFound", "Unimplemented", "PermissionDenied"];

export interface Pinned {
  spec: ServiceSpec;
  /** Why the tag stays without a digest. */
  warning?: string;
}

/** Has the cluster add the digest to a tag, so that all tasks run the same build. */
export async function pinImage(send: typeof call, spec: ServiceSpec): Promise<Pinned> {
  const [container, labels] = [spec.task?.container, spec.annotations?.labels];
  const image = container?.image;
  if (!image || image.includes("@") || labels?.[PULL_LABEL]) return { spec };
  try {
    const { reference } = await send("ClusterImages/Resolve", { image, labels });
    return { spec: { ...spec, task: { ...spec.task, container: { ...container, image: reference } } } };
  } catch (error) {
    if (!(error instanceof Refused && UNRESOLVED.includes(error.code))) throw error;
    return { spec, warning: `${image} is not pinned to a digest, so nodes may run different builds: ${error.message}` };
  }
}

// From a stack's spec to its plan, and from the plan to a deployment.
import type { DeployStackRequest, StackPlan, StackSpec } from "@contracts";
import { encodeText } from "../api/bytes";
import type { call } from "../api/client";
import { fail, Refused } from "../api/errors";
import { pinImage } from "../services/pin";
import { bytes } from "../text/format";
import type { Problem } from "./problems";
import { lacksStacks, NEEDS_UPGRADE } from "./support";

const MAX_REQUEST_BYTES = 4 * 1024 * 1024;
const FINGERPRINT_BYTES = 1024;
const CONCURRENT_LOOKUPS = 4;
const IMAGE_FIELD = "task.container.image";

/** Plans the stack with its images pinned to digests. By default only new images are pinned, so an unchanged file restarts nothing. */
export async function pinAndPlan(send: typeof call, request: DeployStackRequest, updatesImages = false) {
  const first = await planOf(send, request);
  const { stack, unpinned } = await pinImages(send, request.stack ?? {}, toPin(first, updatesImages));
  const plan = JSON.stringify(stack) === JSON.stringify(request.stack) ? first : await planOf(send, { ...request, stack });
  return { stack, plan, unpinned };
}

/** Returns false if nothing was deployed, because the cluster has changed since the plan. */
export async function deployAsPlanned(send: typeof call, request: DeployStackRequest, plan?: StackPlan): Promise<boolean> {
  try {
    const { deployment } = await send("Stacks/Deploy", { ...request, fingerprint: plan?.fingerprint });
    return deployment !== undefined;
  } catch (error) {
    if (!(error instanceof Refused && error.code === "Aborted")) explain(error);
    return false;
  }
}

export function checkSize(what: string, text: string, maxBytes: number): void {
  if (encodeText(text).length > maxBytes) fail(`${what} is larger than the limit of ${bytes(maxBytes)}. Use swarmctl stack deploy.`);
}

export function explain(error: unknown): never {
  throw error instanceof Refused && lacksStacks(error.code, error.message) ? new Error(NEEDS_UPGRADE) : error;
}

function planOf(send: typeof call, request: DeployStackRequest): Promise<StackPlan> {
  checkSize("With its aliases and variables expanded, the stack", JSON.stringify(request), MAX_REQUEST_BYTES - FINGERPRINT_BYTES);
  return send("Stacks/Plan", request).catch(explain);
}

function toPin({ objects = [] }: StackPlan, updatesImages: boolean): Set<string | undefined> {
  const services = objects.filter(({ kind }) => kind === "service");
  const changed = services.filter(({ action, plan }) => action === "CREATE" || plan?.changes?.some(({ field }) => field === IMAGE_FIELD));
  return new Set((updatesImages ? services : changed).map(({ plan }) => plan?.name));
}

async function pinImages(
  send: typeof call,
  stack: StackSpec,
  names: Set<string | undefined>,
): Promise<{ stack: StackSpec; unpinned: Problem[] }> {
  const services = [...(stack.services ?? [])];
  const warnings = new Set<string>();
  const queue = services.entries();
  async function pinNext() {
    for (const [index, service] of queue) {
      if (!service.spec || !names.has(service.spec.annotations?.name)) continue;
      const { spec, warning } = await pinImage(send, service.spec);
      services[index] = { ...service, spec };
      if (warning) warnings.add(warning);
    }
  }
  await Promise.all(Array.from({ length: CONCURRENT_LOOKUPS }, pinNext));
  return {
    stack: stack.services ? { ...stack, services } : stack,
    unpinned: [...warnings].map((message) => ({ isError: false, message, source: "text" })),
  };
}

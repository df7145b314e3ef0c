import type { PartitionHealth } from "@contracts";
import { State, type Tone } from "../parts/State";

const LOOKS: Record<PartitionHealth, [Tone, string]> = {
  HEALTHY: ["good", "healthy"],
  UNDER_REPLICATED: ["warning", "under-replicated"],
  UNDER_MIN_IN_SYNC: ["bad", "below min ISR"],
  OFFLINE: ["bad", "offline"],
};

export function Health({ of = "HEALTHY" }: { of?: PartitionHealth }) {
  const [tone, word] = LOOKS[of];
  return <State tone={tone}>{word}</State>;
}

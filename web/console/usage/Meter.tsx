import type { CpuAndMemory, UsageFigures } from "@contracts";
import { bytes, cores, measured, NANO, numberOf, rounded } from "../text/format";

export interface Load {
  used?: UsageFigures;
  reserved?: CpuAndMemory;
  capacity?: CpuAndMemory;
}

/** Shows what is used as a bar, and what is reserved as a lighter one behind it. */
export function Meter({ of, used, reserved, capacity }: Load & { of: "cpu" | "memory" }) {
  const format = of === "cpu" ? cores : bytes;
  const amount = (both?: CpuAndMemory) => (of === "cpu" ? numberOf(both?.nano_cpus) / NANO : numberOf(both?.memory_bytes));
  const inUse = of === "cpu" ? used?.cpu_cores : used?.memory_bytes;
  const share = (part = 0) => ({ width: `${Math.min(100, Math.ceil((100 * part) / (amount(capacity) || Infinity)))}%` });
  return (
    <div class="meter">
      <div>
        <span class="figure">{measured(inUse, of === "cpu" ? rounded : bytes)}</span> <small>of {format(amount(capacity))}</small>
      </div>
      <div class="bars">
        <i class="used" style={share(inUse)} />
        <i class="reserved" style={share(amount(reserved))} />
      </div>
      <small>{format(amount(reserved))} reserved</small>
    </div>
  );
}

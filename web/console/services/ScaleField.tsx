import type { Service } from "@contracts";
import { useState } from "preact/hooks";
import { Plan } from "../editor/Plan";
import { Command, swarmctl } from "../parts/Command";

export function ScaleField({ service: { id, spec } }: { service: Service }) {
  const [replicas, setReplicas] = useState(spec?.replicated?.replicas ?? "0");
  return (
    <>
      <label class="field">
        Replicas
        <input
          name="replicas"
          type="number"
          min={0}
          required
          value={replicas}
          onInput={(event) => setReplicas(event.currentTarget.value)}
        />
      </label>
      {/^\d+$/.test(replicas) && <Plan spec={{ ...spec, replicated: { replicas: String(BigInt(replicas)) } }} serviceId={id} />}
      <Command line={swarmctl("service", "scale", `${spec?.annotations?.name ?? ""}=${replicas}`)} />
    </>
  );
}

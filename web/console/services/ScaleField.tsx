import type { Service } from "@contracts";
import { useState } from "preact/hooks";
import { Plan } from "../editor/Plan";
import { AUTOSCALE_LABEL } from "../editor/spec";
import { Command, swarmctl } from "../parts/Command";
import { State } from "../parts/State";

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
      {spec?.annotations?.labels?.[AUTOSCALE_LABEL] && (
        <State tone="warning">The autoscaler sets this number. Only 0 has an effect: it stops the service until you scale it up.</State>
      )}
      {/^\d+$/.test(replicas) && <Plan spec={{ ...spec, replicated: { replicas: String(BigInt(replicas)) } }} serviceId={id} />}
      <Command line={swarmctl("service", "scale", `${spec?.annotations?.name ?? ""}=${replicas}`)} />
    </>
  );
}

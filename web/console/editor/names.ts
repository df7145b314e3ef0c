import type { ObjectName } from "@contracts";
import { useEffect, useState } from "preact/hooks";
import { call } from "../api/client";
import { useIsLive } from "../api/watch";

/** Specs refer to these objects by ID, and users by name. */
export type Names = Record<"secrets" | "configs" | "networks", ObjectName[]>;

const PAGE_ROWS = 500;
const MAX_NAMES = 10_000;

async function namesIn(method: "Lists/Secrets" | "Lists/Configs" | "Lists/Networks") {
  const names: ObjectName[] = [];
  for (let offset = 0; offset === names.length && offset < MAX_NAMES; offset += PAGE_ROWS) {
    names.push(...((await call(method, { offset, limit: PAGE_ROWS })).rows ?? []));
  }
  return names;
}

/** Reads the names whenever the tab is shown, because users create a missing secret in another tab. */
export function useNames(): Names {
  const [names, setNames] = useState<Names>({ secrets: [], configs: [], networks: [] });
  const isLive = useIsLive();
  useEffect(() => {
    if (!isLive) return;
    Promise.all([namesIn("Lists/Secrets"), namesIn("Lists/Configs"), namesIn("Lists/Networks")]).then(
      ([secrets, configs, networks]) => setNames({ secrets, configs, networks }),
      () => undefined, // the page already reports that no manager responds
    );
  }, [isLive]);
  return names;
}

/** The objects whose name or ID occurs in the text, so that a request does not carry thousands of names. */
export function namesInText(text: string, { secrets, configs, networks }: Names): Names {
  const used = (all: ObjectName[]) =>
    all.filter(({ id = "", name = "" }) => text.includes(id) || text.includes(name)).map(({ id, name }) => ({ id, name }));
  return { secrets: used(secrets), configs: used(configs), networks: used(networks) };
}

import { usePermissions } from "../users/permissions";
import { NOTHING } from "../text/format";
import { pathTo } from "./route";

interface Named {
  id?: string;
  name?: string;
}

/** A framework's task has the framework's name here, and no service to go to. */
export function ServiceLink({ id, name }: Named) {
  return id ? <a href={pathTo("services", id)}>{name ?? id}</a> : <>{name ?? NOTHING}</>;
}

export function StackLink({ name }: Named) {
  return <a href={pathTo("stacks", name)}>{name}</a>;
}

export function NodeLink({ id, name }: Named) {
  const text = name ?? id ?? NOTHING;
  return usePermissions().has("VIEWER") && id ? <a href={pathTo("nodes", id)}>{text}</a> : <>{text}</>;
}

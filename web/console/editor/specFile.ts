// The file is the spec in protobuf's JSON. It is checked here, so that the form can rely on its types.
import type { ServiceSpec } from "@contracts";
import { shapes } from "@shapes";
import { fail, messageOf } from "../api/errors";
import { isTree, PROCESS_TYPE, type Tree } from "./spec";

export const writeSpecFile = (spec: ServiceSpec): string => `${JSON.stringify(spec, null, 2)}\n`;

/** Reads a spec, or a whole service as `swarmctl service inspect --format json` prints it. */
export function readSpecFile(text: string): ServiceSpec {
  let json: unknown;
  try {
    json = JSON.parse(text.trim());
  } catch (error) {
    fail(`The file is not JSON: ${likelyCause(text) ?? messageOf(error)}`);
  }
  if (Array.isArray(json)) json = json.length === 1 ? json[0] : fail(`The file has ${json.length} services. Keep one of them.`);
  return read(isTree(json) && "spec" in json ? json["spec"] : json, "ServiceSpec", "spec") as ServiceSpec;
}

function likelyCause(text: string): string | undefined {
  if (!/^\s*[{[]/.test(text)) return "it must start with {. The editor does not read YAML or Compose files.";
  if (/[\u201c\u201d\u201e]\s*:/.test(text)) return 'it has typographic quotes. Replace them with ".';
  return /^ *\u00a0/m.test(text) ? "it is indented with non-breaking spaces. Replace them with ordinary ones." : undefined;
}

function read(value: unknown, kind: string, path: string): unknown {
  const expected = (what: string) => fail(`${path} must be ${what}.`);
  const tree = () => (isTree(value) ? value : expected("an object"));
  const entry = (item: unknown, key: string | number) => read(item, kind.slice(0, -2), `${path}.${key}`);
  const shape = shapes[kind];
  if (kind.endsWith("[]")) return Array.isArray(value) ? value.map(entry) : expected("a list");
  if (kind.endsWith("{}")) return Object.fromEntries(Object.entries(tree()).map(([key, item]) => [key, entry(item, key)]));
  if (Array.isArray(shape)) return shape.find((name) => name === value) ?? expected(`one of ${shape.join(", ")}`);
  if (shape) return readMessage(tree(), shape, path);
  if (kind === "Any") {
    const isProcess = tree()["@type"] === PROCESS_TYPE;
    return isProcess
      ? readMessage(tree(), { "@type": "string", ...(shapes["ProcessSpec"] as object) }, path)
      : expected(`of the @type ${PROCESS_TYPE}`);
  }
  if (kind === "int64") return /^"?-?\d+"?$/.test(JSON.stringify(value)) ? String(value) : expected("a whole number");
  return typeof value === kind ? value : expected(`a ${kind}`);
}

// Protobuf's JSON allows field_name and fieldName.
const camelCase = (name: string) => name.replace(/_(.)/g, (_, letter: string) => letter.toUpperCase());

function readMessage(given: Tree, fields: Record<string, string>, path: string): Tree {
  const message: Tree = {};
  for (const [key, value] of Object.entries(given)) {
    const [name, kind] =
      Object.entries(fields).find(([field]) => key === field || key === camelCase(field)) ??
      fail(`${path} has no field "${key}". Its fields are: ${Object.keys(fields).join(", ")}.`);
    const shape = shapes[kind];
    const isDefault = value === null || (Array.isArray(shape) && value === shape[0]);
    if (!isDefault) message[name] = read(value, kind, `${path}.${name}`);
  }
  return message;
}

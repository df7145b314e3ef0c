// Writes generated/ from the .proto files: the types of their JSON form, the table of methods, and the shape of a service's spec.
import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import protobuf from "protobufjs";

const PROTOS = ["../src/Skep.SwarmKit/Protos", "../src/Skep.Api/Protos"];
const WELL_KNOWN = {
  Timestamp: "string",
  Duration: "string",
  BoolValue: "boolean",
  Int64Value: "int64",
  DoubleValue: "number",
  Any: "Any",
};

const root = new protobuf.Root();
root.resolvePath = (_, path) => join(PROTOS[path.startsWith("skep/") ? 1 : 0], path);
const files = PROTOS.flatMap((dir) => readdirSync(dir, { recursive: true })).filter((path) => path.endsWith(".proto"));
root.loadSync(files.sort(), { keepCase: true }).resolveAll();

const within = (scope) => (scope.nestedArray ?? []).flatMap((child) => [child, ...within(child)]);
const swarmkit = root.lookup("docker.swarmkit.v1");
const declarations = [swarmkit, root.lookup("skep.v1")].flatMap(within);

function nameOf(type) {
  if (type.parent instanceof protobuf.Type) return `${nameOf(type.parent)}_${type.name}`;
  return type.parent !== swarmkit && swarmkit.get(type.name) ? `Skep${type.name}` : type.name;
}

function kindOf({ type, resolvedType }) {
  if (resolvedType) return resolvedType.fullName.startsWith(".google.") ? WELL_KNOWN[resolvedType.name] : nameOf(resolvedType);
  if (type.endsWith("64")) return "int64";
  return { string: "string", bytes: "string", bool: "boolean" }[type] ?? "number";
}

function declareField(field) {
  const kind = kindOf(field);
  return `  ${field.name}?: ${field.map ? `Record<string, ${kind}>` : field.repeated ? `${kind}[]` : kind};\n`;
}

function declare(type) {
  if (type instanceof protobuf.Enum) return `export type ${nameOf(type)} = "${Object.keys(type.values).join('" | "')}";\n`;
  return type instanceof protobuf.Type ? `export interface ${nameOf(type)} {\n${type.fieldsArray.map(declareField).join("")}}\n` : "";
}

function declareMethods(name, streams) {
  const rows = declarations
    .flatMap((type) => type.methodsArray ?? [])
    .filter((method) => Boolean(method.responseStream) === streams)
    .map((m) => `  "${m.parent.name}/${m.name}": [${nameOf(m.resolvedRequestType)}, ${nameOf(m.resolvedResponseType)}];\n`);
  return `export interface ${name} {\n${rows.join("")}}\n`;
}

// An enum's shape is the list of its values. A message's maps each field to its kind, with [] for a list and {} for a map.
function addShape(shapes, type) {
  if (!declarations.includes(type) || nameOf(type) in shapes) return shapes;
  const fields = type.fieldsArray?.map((field) => [field.name, kindOf(field) + (field.map ? "{}" : field.repeated ? "[]" : "")]);
  shapes[nameOf(type)] = fields ? Object.fromEntries(fields) : Object.keys(type.values);
  return (type.fieldsArray ?? []).map((field) => field.resolvedType).reduce(addShape, shapes);
}

const preamble = 'type int64 = string;\nexport interface Any { "@type": string }\n';
const shapes = ["docker.swarmkit.v1.ServiceSpec", "skep.v1.ProcessSpec"].map((name) => root.lookupType(name)).reduce(addShape, {});
mkdirSync("generated", { recursive: true });
writeFileSync(
  "generated/contracts.ts",
  [preamble, ...declarations.map(declare), declareMethods("Methods", false), declareMethods("StreamMethods", true)].join(""),
);
writeFileSync(
  "generated/shapes.ts",
  `export const shapes: Record<string, string[] | Record<string, string>> = ${JSON.stringify(shapes)};\n`,
);

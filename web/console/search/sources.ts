// Where the search looks. The managers return only what the user may see.
import type { call } from "../api/client";
import { messageOf } from "../api/errors";
import { ANY_HOST, nameOf } from "../routes/text";
import { words } from "../text/format";

export const MAX_PER_KIND = 5;
const ID_LENGTH = 25;

export interface Hit {
  name?: string;
  detail?: string;
  /** The parts of its address. */
  path: (string | undefined)[];
  query?: Record<string, string>;
}

export interface Found {
  kind: string;
  hits: Hit[];
  error?: string;
}

/** Whether all words of the search occur in the texts, in any letter case. This is the managers' rule too. */
export function matches(search: string, ...texts: (string | undefined)[]): boolean {
  const all = texts.join(" ").toLowerCase();
  return search
    .toLowerCase()
    .split(/\s+/)
    .every((word) => all.includes(word));
}

/** A source is asked only if the user has its section. */
export type Source = [kind: string, section: string, find: (send: typeof call, search: string) => Promise<Hit[] | undefined>];

const page = (search: string) => ({ search, limit: MAX_PER_KIND });

export const SOURCES: Source[] = [
  [
    "Stacks",
    "stacks",
    async (send, search) =>
      (await send("Stacks/List", {})).stacks
        ?.filter(({ name }) => matches(search, name))
        .map(({ name }) => ({ name, path: ["stacks", name] })),
  ],
  [
    "Services",
    "services",
    async (send, search) =>
      (await send("Lists/Services", page(search))).rows?.map(({ id, name, state = "UNKNOWN" }) => ({
        name,
        detail: words(state),
        path: ["services", id],
      })),
  ],
  [
    "Tasks",
    "services",
    async (send, search) => {
      const tasks = search.length === ID_LENGTH ? await send("Lists/Tasks", { task_id: search }) : {};
      return tasks.rows?.map(({ id, name, service_id: service }) => ({ name, detail: "logs", path: ["services", service, "logs", id] }));
    },
  ],
  [
    "Routes",
    "routes",
    async (send, search) =>
      (await send("HttpRoutes/List", {})).routes
        ?.filter(({ route }) => matches(search, nameOf(route)))
        .map(({ route, service_name: service }) => ({ name: nameOf(route), detail: service, path: ["routes", route?.host ?? ANY_HOST] })),
  ],
  [
    "Nodes",
    "nodes",
    async (send, search) =>
      (await send("Lists/Nodes", page(search))).rows?.map(({ id, name, address }) => ({ name, detail: address, path: ["nodes", id] })),
  ],
  [
    "Volumes",
    "volumes",
    async (send, search) =>
      (await send("Volumes/List", { search })).volumes?.map(({ name = "" }) => ({ name, path: ["volumes"], query: { search: name } })),
  ],
  [
    "Images",
    "images",
    async (send, search) =>
      (await send("ClusterImages/List", {})).images
        ?.filter(({ name, tag, digest }) => matches(search, [name, tag].join(":"), digest))
        .map(({ name, tag }) => ({ name, detail: tag, path: ["images"] })),
  ],
  [
    "Packages",
    "catalog",
    async (send, search) =>
      (await send("PackageCatalog/Search", { query: search })).entries?.map(({ name, version }) => ({
        name,
        detail: version,
        path: ["catalog", name],
      })),
  ],
  [
    "Secrets",
    "secrets",
    async (send, search) =>
      (await send("Lists/Secrets", page(search))).rows?.map(({ name = "" }) => ({
        name,
        path: ["secrets"],
        query: { "secrets.search": name },
      })),
  ],
  [
    "Configs",
    "configs",
    async (send, search) => (await send("Lists/Configs", page(search))).rows?.map(({ id, name }) => ({ name, path: ["configs", id] })),
  ],
  [
    "Networks",
    "networks",
    async (send, search) => (await send("Lists/Networks", page(search))).rows?.map(({ id, name }) => ({ name, path: ["networks", id] })),
  ],
  [
    "Topics",
    "streams",
    async (send, search) =>
      (await send("StreamsOverview/Topics", page(search))).rows?.map(({ name }) => ({ name, path: ["streams", name] })),
  ],
  [
    "Users",
    "users",
    async (send, search) =>
      (await send("People/List", page(search))).people?.map(({ name = "" }) => ({ name, path: ["users"], query: { "list.search": name } })),
  ],
];

/** A source that fails does not keep the others from being shown. */
export async function ask([kind, , find]: Source, send: typeof call, search: string): Promise<Found> {
  try {
    return { kind, hits: ((await find(send, search)) ?? []).slice(0, MAX_PER_KIND) };
  } catch (error) {
    return { kind, hits: [], error: messageOf(error) };
  }
}

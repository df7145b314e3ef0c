// From a pasted file to its plan, and from the plan to a deployment. The file and its variables travel only in request bodies.
import type { DeployStackRequest, StackPlan, StackSource, StackSpec } from "@contracts";
import type { call } from "../api/client";
import { Refused } from "../api/errors";
import { counted } from "../text/format";
import { otherFilesOf, withKeptImages } from "./kept";
import { checkSize, deployAsPlanned, explain, pinAndPlan } from "./planning";
import { type Problem, problemsOfFile, problemsOfPlan, type Source, sorted } from "./problems";

// The limits of ComposeFiles/Translate.
export const MAX_BYTES: Record<Source, number> = { text: 1024 * 1024, variables: 256 * 1024 };

export interface Draft extends Record<Source, string> {
  name: string;
  /** Separated by commas or spaces. */
  profiles: string;
  prune: boolean;
  /** Looks up all tags again, not only those that the edit has changed. */
  updatesImages?: boolean;
  /** The label of the team that is to own the stack. */
  owner?: string;
  /** The deployment whose files are being edited. */
  kept?: { stack: string; number: string; source: StackSource; images?: Record<string, string>; changedJobs?: string[] };
}

export interface Review {
  draft: Draft;
  problems: Problem[];
  /** Absent if the file has errors. */
  stack?: StackSpec;
  source?: StackSource;
  plan?: StackPlan;
  /** The plan replaces one that was out of date when the user deployed it. */
  isReplacement?: boolean;
}

type Outcome = Pick<Review, "plan" | "problems">;

export const canDeploy = ({ plan, problems }: Outcome): boolean => plan !== undefined && !problems.some(({ isError }) => isError);

/** What in a plan without errors deserves a second look; empty if nothing does. */
export function cautionsOf({ plan: { objects = [] } = {}, problems }: Outcome): string {
  const counts = [
    [problems.length, "warning", ""],
    [objects.filter(({ action }) => action === "REMOVE").length, "removal", ""],
    [objects.filter(({ plan }) => plan?.fit?.reason).length, "service", " whose tasks would not all fit"],
  ] as const;
  return counts.flatMap(([count, noun, rest]) => (count > 0 ? counted(count, noun) + rest : [])).join(", ");
}

/** The problems at lines of the files, without a look at the cluster. Plan reports the others, and why a request fails. */
export function check(send: typeof call, draft: Draft): Promise<Problem[]> {
  if (!draft.text.trim()) return Promise.resolve([]);
  return translate(send, draft).then(
    ({ problems }) => sorted(problems.filter(({ line }) => line)),
    () => [],
  );
}

async function translate(send: typeof call, draft: Draft) {
  checkSize("The compose file", draft.text, MAX_BYTES.text);
  checkSize("The text of the variables", draft.variables, MAX_BYTES.variables);
  const { stack, source, problems } = await send("ComposeFiles/Translate", {
    name: draft.name.trim(),
    text: draft.text,
    variables: draft.variables,
    profiles: draft.profiles.split(/[\s,]+/).filter(Boolean),
    edited: draft.kept?.source,
  }).catch(explain);
  const otherFiles = otherFilesOf(draft.kept?.source).map(({ path = "" }) => path);
  return { stack, source, otherFiles, problems: problemsOfFile(problems, otherFiles) };
}

export async function review(send: typeof call, draft: Draft): Promise<Review> {
  const { stack: fromFile, source, otherFiles, problems: ofFile } = await translate(send, draft);
  if (!fromFile) return { draft, problems: sorted(ofFile) };
  const translated = draft.updatesImages ? fromFile : withKeptImages(fromFile, draft.kept?.images);

  const { stack, plan, unpinned } = await pinAndPlan(send, requestOf(translated, source, draft), draft.updatesImages);
  const ofPlan = problemsOfPlan(plan, stack.locations, otherFiles);
  return {
    draft,
    stack,
    source,
    plan,
    problems: sorted([...ofFile, ...unpinned, ...ofPlan, ...earlierJobs(draft, plan), ...(await laterDeployment(send, draft))]),
  };
}

// After a rollback, the files have earlier migrations than those that have run.
function earlierJobs({ kept }: Draft, { objects = [] }: StackPlan): Problem[] {
  const message = "a rollback or a manual change has left this job different from the file, and deploying the file runs it";
  return objects
    .filter(
      ({ kind, action, plan }) =>
        kind === "service" && action && action !== "KEEP" && action !== "REMOVE" && kept?.changedJobs?.includes(plan?.name ?? ""),
    )
    .map(({ plan }) => ({ isError: false, message, subject: `service ${plan?.name ?? ""}`, source: "text" }));
}

// Someone else may have deployed the stack since its files were loaded.
async function laterDeployment(send: typeof call, { name, kept }: Draft): Promise<Problem[]> {
  if (kept?.stack !== name.trim()) return [];
  const history = await send("Stacks/History", { name: kept.stack }).catch((error: unknown) => {
    // The stack has been removed, and these may be the last copy of its files.
    if (error instanceof Refused && error.code === "NotFound") return undefined;
    throw error;
  });
  const latest = history?.deployments?.[0];
  if (!latest || latest.number === kept.number) return [];
  const message =
    `These files are from deployment ${kept.number}, but ${latest.author ?? "someone"} has made deployment ${latest.number ?? ""} since. ` +
    "Deploying them undoes that. To start from the new files, cancel and edit again.";
  return [{ isError: false, message, source: "text" }];
}

/** Deploys exactly what was reviewed. If the cluster has changed since, it deploys nothing and returns a new review. */
export async function deploy(send: typeof call, { draft, stack = {}, source, plan }: Review): Promise<Review | undefined> {
  if (await deployAsPlanned(send, requestOf(stack, source, draft), plan)) return undefined;
  return { ...(await review(send, draft)), isReplacement: true };
}

const requestOf = (stack: StackSpec, source: StackSource | undefined, { prune, owner }: Draft): DeployStackRequest => ({
  stack,
  source,
  prune,
  owner: owner?.trim(),
});

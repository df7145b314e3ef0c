// From the form of a package to its plan.
import type { DeployStackRequest, PackageInput, PreparedPackage, PreparePackageRequest, StackPlan } from "@contracts";
import { decodeText, fromBase64 } from "../api/bytes";
import type { call } from "../api/client";
import { pinAndPlan } from "../stacks/planning";
import { type Problem, problemsOfFile, problemsOfPlan, sorted } from "../stacks/problems";

const OVERRIDE_FILE = "compose.override.yaml";
const FILES = ["compose.yaml", OVERRIDE_FILE];

/** What the fields show at first. */
export interface Initial {
  inputs: Record<string, string | undefined>;
  override: string;
}

export interface PlannedInstallation {
  problems: Problem[];
  /** Both are absent if the inputs have errors. */
  request?: DeployStackRequest;
  plan?: StackPlan;
}

/** The inputs and the override file that an installed package has. */
export function initialOf({ stack, source }: PreparedPackage = {}): Initial {
  const override = source?.compose_files?.includes(OVERRIDE_FILE) ? source.files?.find(({ path }) => path === OVERRIDE_FILE) : undefined;
  return { inputs: stack?.package?.inputs ?? {}, override: decodeText(fromBase64(override?.data)) };
}

/** Only what the user has changed, so the rest stays as an earlier installation had it. */
export function changesOf(initial: Initial, inputs: [name: string, typed: string][], override: string): PreparePackageRequest {
  return {
    inputs: Object.fromEntries(inputs.filter(([name, typed]) => typed !== (initial.inputs[name] ?? ""))),
    override: override === initial.override ? undefined : override,
  };
}

export function hintOf(input: PackageInput, isUpgrade: boolean): string {
  const description = input.description?.replace(/\.?$/, ".");
  const range = input.max === undefined ? undefined : `From ${input.min ?? 0} to ${input.max}.`;
  return [description, range, whenEmpty(input, isUpgrade)].filter(Boolean).join(" ");
}

function whenEmpty({ is_generated: isGenerated, default_value: value }: PackageInput, isUpgrade: boolean): string {
  if (isGenerated) return isUpgrade ? "Leave it empty to keep it." : "Leave it empty to have it generated.";
  if (value === undefined) return "Required.";
  return value && `Default: ${value.replaceAll("${COMPOSE_PROJECT_NAME}", "NAME")}`;
}

export async function planInstallation(send: typeof call, wanted: PreparePackageRequest, owner: string): Promise<PlannedInstallation> {
  const prepared = await send("PackageCatalog/Prepare", wanted);
  const ofInputs = problemsOfFile(prepared.problems, FILES);
  if (!prepared.stack) return { problems: sorted(ofInputs) };

  const request = { stack: prepared.stack, source: prepared.source, prune: wanted.is_upgrade, owner };
  const { stack, plan, unpinned } = await pinAndPlan(send, request);
  const problems = [...ofInputs, ...unpinned, ...problemsOfPlan(plan, stack.locations, FILES), ...adviceToBackUp(prepared, plan)];
  return { request: { ...request, stack }, plan, problems: sorted(problems) };
}

function adviceToBackUp({ installed_version: installed, stack }: PreparedPackage, { volumes }: StackPlan): Problem[] {
  if (!installed || installed === stack?.package?.version || !volumes) return [];
  const message = `the data is that of version ${installed}, and a rollback does not undo a migration; back the stack up first`;
  return [{ isError: false, message, source: "text" }];
}

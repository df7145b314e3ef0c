// The problems of a pasted file, each with the line that causes it.
import type { ComposeProblem, SpecProblem, StackPlan } from "@contracts";

/** The names under which managers report the variables of a pasted and of an edited file. */
const VARIABLES_FILES = [".env", "/.env"];

export type Source = "text" | "variables";

export interface Problem {
  isError: boolean;
  message: string;
  /** The object that the plan reports it for, such as "service shop_web". */
  subject?: string;
  source: Source;
  /** Counted from 1. */
  line?: number;
  /** The path, if it is in another of the stack's files. */
  file?: string;
}

type Place = Pick<Problem, "source" | "line" | "file">;

function placeOf(otherFiles: string[], file = "", line?: number): Place {
  if (otherFiles.includes(file)) return { source: "text", file, line };
  return { source: VARIABLES_FILES.includes(file) ? "variables" : "text", line };
}

export const problemsOfFile = (problems: ComposeProblem[] = [], otherFiles: string[] = []): Problem[] =>
  problems.map(({ is_error = false, file, line, message = "" }) => ({ isError: is_error, message, ...placeOf(otherFiles, file, line) }));

export function problemsOfPlan(plan: StackPlan, locations: Record<string, string> = {}, otherFiles: string[] = []): Problem[] {
  return [
    { plan, kind: "", name: "" },
    ...(plan.objects ?? []).map(({ kind = "", plan = {} }) => ({ plan, kind, name: plan.name ?? "" })),
  ].flatMap(({ plan: { errors = [], warnings = [] }, kind, name }) => {
    const convert = ({ field = "", message = "" }: SpecProblem, isError: boolean): Problem => ({
      isError,
      message,
      subject: kind ? `${kind} ${name}` : undefined,
      ...locate(locations, `${kind}/${name}`, field, otherFiles),
    });
    return [...errors.map((error) => convert(error, true)), ...warnings.map((warning) => convert(warning, false))];
  });
}

/** Finds the longest prefix of the field that has a location, or else the object's location. */
function locate(locations: Record<string, string>, object: string, field: string, otherFiles: string[]): Place {
  const ends = [...field.matchAll(/[.[]|$/g)].map(({ index }) => index).reverse();
  const location = [...ends.map((end) => `${object}/${field.slice(0, end)}`), object].map((key) => locations[key]).find(Boolean);
  const [, file, line] = /^(.*):(\d+)$/.exec(location ?? "") ?? [];
  return placeOf(otherFiles, file, line ? Number(line) : undefined);
}

/** Errors first, then in the order of the text. */
export const sorted = (problems: Problem[]): Problem[] =>
  problems.toSorted((a, b) => Number(b.isError) - Number(a.isError) || a.source.localeCompare(b.source) || (a.line ?? 0) - (b.line ?? 0));

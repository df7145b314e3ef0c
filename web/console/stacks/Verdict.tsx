import { State } from "../parts/State";
import { counted } from "../text/format";
import type { Problem } from "./problems";
import { cautionsOf, type Review } from "./review";

interface Props {
  /** The plan of the present input, if there is one. */
  current?: Pick<Review, "plan" | "problems" | "isReplacement">;
  problems: Problem[];
  isBusy?: boolean;
}

/** One line on whether a stack can be deployed. */
export function Verdict(props: Props) {
  return (
    <div class="plan" role="status">
      <Line {...props} />
    </div>
  );
}

function Line({ current, problems, isBusy }: Props) {
  if (isBusy) return <State tone="busy">{current ? "Deploying…" : "Planning…"}</State>;
  const [first, ...others] = problems.filter(({ isError }) => isError);
  if (first) {
    const place = first.line && !first.file ? `Line ${first.line}: ` : "";
    return (
      <State tone="bad">
        {place}
        {first.message}
        {others.length > 0 && ` (and ${counted(others.length, "more error")})`}
      </State>
    );
  }
  if (!current) return <State tone="idle">Plan shows what would change. It changes nothing.</State>;
  if (current.isReplacement)
    return <State tone="warning">Nothing was deployed, because the cluster has changed. Review the new plan.</State>;
  const cautions = cautionsOf(current);
  return <State tone={cautions ? "warning" : "good"}>Ready to deploy{cautions && `, with ${cautions}`}.</State>;
}

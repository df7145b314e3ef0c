import { Card } from "../parts/Layout";
import { State } from "../parts/State";
import { visible } from "../text/format";
import type { Problem, Source } from "./problems";

export function ProblemList({ problems, onShow }: { problems: Problem[]; onShow?: (source: Source, line: number) => void }) {
  return (
    <Card title="Problems">
      <ul class="problems">
        {problems.map(({ isError, source, line, file, subject, message }, index) => (
          <li key={index}>
            <State tone={isError ? "bad" : "warning"}>{isError ? "error" : "warning"}</State>
            {line && !file && onShow && (
              <button type="button" class="link" onClick={() => onShow(source, line)}>
                {source === "variables" ? "Variables, line" : "Line"} {line}
              </button>
            )}
            <span class="message">
              {visible([file && [file, line].filter(Boolean).join(":"), subject, message].filter(Boolean).join(": "))}
            </span>
          </li>
        ))}
      </ul>
    </Card>
  );
}

import type { CatalogPackage, PackageInput } from "@contracts";
import { useEffect, useRef, useState } from "preact/hooks";
import { call } from "../api/client";
import { goTo } from "../frame/route";
import { useAction } from "../parts/action";
import { Entries, Field } from "../parts/Form";
import { Card } from "../parts/Layout";
import { DeployBar } from "../stacks/DeployBar";
import { stackOfRole } from "../stacks/names";
import { deployAsPlanned } from "../stacks/planning";
import { PlanView } from "../stacks/PlanView";
import { ProblemList } from "../stacks/ProblemList";
import { visible } from "../text/format";
import { usePermissions } from "../users/permissions";
import { changesOf, hintOf, type Initial, planInstallation, type PlannedInstallation } from "./installation";

interface Props {
  shown: CatalogPackage;
  /** The installation to upgrade. */
  stack?: string;
  initial: Initial;
}

export function InstallForm({ shown: { entry = {}, inputs = [] }, stack, initial }: Props) {
  const form = useRef<HTMLFormElement>(null);
  const result = useRef<HTMLDivElement>(null);
  const edits = useRef(0);
  const action = useAction();
  const [planned, setPlanned] = useState<PlannedInstallation & { isReplacement?: boolean }>();
  const suggestedName = stackOfRole(usePermissions().neededLabels("OPERATOR")) || entry.name?.replace(/.*\//, "").replaceAll(".", "-");
  useEffect(() => {
    if (planned) result.current?.focus();
  }, [planned]);

  function forgetPlan() {
    edits.current++;
    action.forgetError();
    setPlanned(undefined);
  }
  async function plan(isReplacement = false) {
    const entries = new Entries(form.current ?? undefined);
    const typed = inputs.map(({ name = "" }): [string, string] => [name, entries.text(`input.${name}`)]);
    const target = { package: entry.name, stack: stack ?? entries.text("name").trim(), is_upgrade: !!stack };
    const editsBefore = edits.current;
    setPlanned(undefined);
    const wanted = { ...target, ...changesOf(initial, typed, entries.text("override")) };
    const outcome = await planInstallation(call, wanted, entries.text("owner").trim());
    if (edits.current === editsBefore) setPlanned({ ...outcome, isReplacement });
  }
  async function install({ request = {}, plan: seen }: PlannedInstallation) {
    const isDeployed = await deployAsPlanned(call, request, seen);
    if (!form.current) return;
    if (isDeployed) goTo("stacks", request.stack?.name);
    else await plan(true);
  }
  function submit(event: Event) {
    event.preventDefault();
    action.run(plan);
  }
  return (
    <form ref={form} class="stack" autoComplete="off" onInput={forgetPlan} onSubmit={submit}>
      <Card title="Settings">
        <div class="inputs">
          {!stack && <Field label="Name" name="name" initial={suggestedName} hint="Of the new stack." />}
          {inputs.map((input) => (
            <InputField key={input.name} input={input} initial={initial.inputs[input.name ?? ""]} isUpgrade={!!stack} />
          ))}
          {!stack && <Field label="Owner" name="owner" hint="A team's label. By default that of your role." isOptional />}
        </div>
        <Field
          label="Override file"
          name="override"
          type="lines"
          initial={initial.override}
          hint="A compose file on top of the package's."
          isOptional
        />
      </Card>
      <div ref={result} class="stack review" tabIndex={-1}>
        {planned && planned.problems.length > 0 && <ProblemList problems={planned.problems} />}
        {planned?.plan && <PlanView name={planned.request?.stack?.name} plan={planned.plan} />}
      </div>
      <DeployBar
        action={action}
        current={planned}
        problems={planned?.problems ?? []}
        verb={stack ? "Upgrade" : "Install"}
        deploy={install}
      />
    </form>
  );
}

// The manager checks the values, so the browser requires none.
function InputField({ input, initial, isUpgrade }: { input: PackageInput; initial?: string; isUpgrade: boolean }) {
  const { name = "", choices, is_generated: isGenerated } = input;
  return (
    <Field
      label={name}
      name={`input.${name}`}
      type={isGenerated ? "password" : undefined}
      autoComplete={isGenerated ? "new-password" : "off"}
      options={choices && ["", ...choices]}
      initial={initial}
      hint={visible(hintOf(input, isUpgrade))}
      isOptional
    />
  );
}

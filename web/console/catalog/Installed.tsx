import type { GeneratedValue, StackPackage } from "@contracts";
import { useState } from "preact/hooks";
import { call } from "../api/client";
import { pathTo } from "../frame/route";
import { useAction } from "../parts/action";
import { CopyButton } from "../parts/Command";
import { Card, TextBlock } from "../parts/Layout";
import { ErrorNote } from "../parts/State";
import { Table } from "../parts/Table";
import { visible } from "../text/format";

/** The package that a stack is an installation of, with its notes. Its passwords are read only on request, because that is audited. */
export function Installed({ stack, installed, canChange }: { stack: string; installed: StackPackage; canChange: boolean }) {
  const [values, setValues] = useState<GeneratedValue[]>();
  const action = useAction();
  const show = () => action.run(async () => setValues((await call("Stacks/GetValues", { name: stack })).values));
  const actions = (
    <>
      {values ? <button onClick={() => setValues(undefined)}>Hide values</button> : <button onClick={show}>Show generated values</button>}
      {installed.entry && (
        <a class="button" href={pathTo("catalog", installed.entry, stack)}>
          Upgrade or change
        </a>
      )}
    </>
  );
  return (
    <Card title={visible(["Package", installed.name, installed.version].join(" ").trim())} actions={canChange && actions}>
      {installed.notes && <TextBlock text={visible(installed.notes)} />}
      <ErrorNote error={action.error} />
      {values && (
        <Table
          rows={values}
          keyOf={({ name }) => name}
          empty=""
          columns={[
            ["Name", ({ name }) => name],
            ["Value", ({ value }) => <code>{value}</code>, "wide"],
            ["Actions", ({ value = "" }) => <CopyButton text={value} />, "buttons"],
          ]}
        />
      )}
    </Card>
  );
}

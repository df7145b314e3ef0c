import type { CatalogPackage } from "@contracts";
import { useEffect, useMemo, useState } from "preact/hooks";
import { call } from "../api/client";
import { messageOf } from "../api/errors";
import { useWatch } from "../api/watch";
import { Markdown } from "../guides/Markdown";
import { useLibrary } from "../libraries/load";
import { Command, swarmctl } from "../parts/Command";
import { Card, Page } from "../parts/Layout";
import { Pending } from "../parts/State";
import { visible } from "../text/format";
import { usePermissions } from "../users/permissions";
import { Untested } from "./CatalogPage";
import { type Initial, initialOf } from "./installation";
import { InstallForm } from "./InstallForm";

/** Describes a package, and installs it. With a stack, it upgrades that. */
export function PackagePage({ name, stack }: { name: string; stack?: string }) {
  const canInstall = usePermissions().hasAnywhere("OPERATOR");
  const { response, error } = useWatch("PackageCatalog/Show", { package: name });
  const title = stack ? `Upgrade ${stack}` : name;
  if (!response)
    return (
      <Page title={title}>
        <Pending error={error} />
      </Page>
    );

  const { entry = {}, images = [], readme } = response;
  const lacksImages = images.some((image) => !image.is_present);
  return (
    <Page title={title} state={entry.is_untested && <Untested />}>
      <p>{visible(`${[entry.name, entry.version].join(" ")}: ${entry.description ?? ""}`)}</p>
      {lacksImages && (
        <Card title="Build its images first" tone="warning">
          <p>An operator of the whole cluster runs this once, on a machine with Docker. The form appears when it is done.</p>
          <Command line={swarmctl("catalog", "build", name)} />
        </Card>
      )}
      {!canInstall && <p>Installing a package needs the operator role. An administrator can grant it.</p>}
      {canInstall && !lacksImages && <FilledForm shown={response} stack={stack} />}
      {readme && <Readme text={readme} />}
      <Command line={stack ? swarmctl("catalog", "upgrade", stack) : swarmctl("catalog", "install", name)} />
    </Page>
  );
}

function FilledForm({ shown, stack }: { shown: CatalogPackage; stack?: string }) {
  const [{ initial, error }, setLoaded] = useState<{ initial?: Initial; error?: string }>(stack ? {} : { initial: initialOf() });
  useEffect(() => {
    if (!stack) return;
    call("PackageCatalog/Prepare", { package: shown.entry?.name, stack, is_upgrade: true }).then(
      (prepared) => setLoaded({ initial: initialOf(prepared) }),
      (failure: unknown) => setLoaded({ error: messageOf(failure) }),
    );
  }, []);
  return initial ? <InstallForm shown={shown} stack={stack} initial={initial} /> : <Pending error={error} />;
}

function Readme({ text }: { text: string }) {
  const { library } = useLibrary("guides");
  const tokens = useMemo(() => library?.lexer(text.replace(/^# .*/, "")) ?? [], [library, text]);
  return (
    <article class="card guide">
      <Markdown tokens={tokens} addressOf={(link) => (link.startsWith("https://") ? link : undefined)} />
    </article>
  );
}

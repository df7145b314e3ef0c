import type { ImageRow } from "@contracts";
import { call } from "../api/client";
import { useWatch } from "../api/watch";
import { askToRemove } from "../frame/Dialog";
import { Command } from "../parts/Command";
import { Chips, Page } from "../parts/Layout";
import { TableCard } from "../parts/List";
import { State } from "../parts/State";
import { Detailed } from "../parts/Table";
import { Ago } from "../parts/Time";
import { bytes, counted, visible } from "../text/format";
import { usePermissions } from "../users/permissions";

const SHORT_DIGEST_LENGTH = "sha256:".length + 12;

export function ImagesPage() {
  const images = useWatch("ClusterImages/List", {});
  const permissions = usePermissions();
  const canRemove = ({ tag, services, labels }: ImageRow) => tag && !services && permissions.has("OPERATOR", labels);
  return (
    <Page title="Images">
      <TableCard
        title="Images of the cluster"
        of={images}
        rows={images.response?.images}
        keyOf={({ name, tag, digest }) => [name, tag, digest].join()}
        empty="The cluster stores no images. swarmctl stack deploy builds and pushes those of a compose file."
        guide="concepts/images"
        columns={[
          ["Name", (image) => <Detailed detail={image.digest?.slice(0, SHORT_DIGEST_LENGTH)}>{nameOf(image)}</Detailed>],
          [
            "State",
            ({ problem, copies }) => (
              <State tone={problem ? "warning" : "good"}>{problem ? visible(problem) : `on ${counted(copies, "manager")}`}</State>
            ),
          ],
          ["Used by", (image) => <Chips of={image.services} />, "extra"],
          ["Platform", ({ os, architecture }) => [os, architecture].join("/"), "extra"],
          ["Size", (image) => bytes(image.size_bytes), "number"],
          ["Pushed", (image) => <Ago time={image.pushed_at} />, "extra"],
          [
            "Actions",
            (image) =>
              canRemove(image) && (
                <button class="destructive" onClick={() => remove(nameOf(image))}>
                  Remove
                </button>
              ),
            "buttons",
          ],
        ]}
      />
      <Command line="swarmctl image ls" />
    </Page>
  );
}

const nameOf = ({ name = "", tag }: ImageRow) => (tag ? `${name}:${tag}` : `${name} (no tag)`);

const remove = (name: string) =>
  askToRemove("image", name, "To use it again, push it again.", () => call("ClusterImages/Remove", { name }));

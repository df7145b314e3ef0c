import { useWatch } from "../api/watch";
import { ServiceLink } from "../frame/Links";
import { pathTo } from "../frame/route";
import { Command } from "../parts/Command";
import { Chips, Page } from "../parts/Layout";
import { TableCard } from "../parts/List";
import { Detailed } from "../parts/Table";
import { Ago } from "../parts/Time";
import { ServiceState, taskCount } from "../services/ServiceState";
import { count, NOTHING } from "../text/format";
import { usePermissions } from "../users/permissions";

const LABEL = "skep.pipeline";
const LARGEST_PAGE = 500;

/** A pipeline is a service, a config with its definition, and a consumer group with the service's name. */
export function PipelinesPage() {
  const request = { search: `${LABEL}=`, limit: LARGEST_PAGE };
  const services = useWatch("Lists/Services", request);
  const configs = useWatch("Lists/Configs", request).response?.rows;
  const groups = useWatch("StreamsOverview/Groups", usePermissions().has("VIEWER") && { search: "pipeline", limit: LARGEST_PAGE }).response
    ?.rows;
  const rows = services.response?.rows
    ?.filter((service) => service.labels?.[LABEL])
    .map((service) => ({
      service,
      group: groups?.find(({ id }) => id === service.name),
      config: configs?.find(({ used_by: users }) => users?.services?.some(({ id }) => id === service.id)),
    }));
  return (
    <Page title="Pipelines">
      <TableCard
        title="All pipelines"
        of={services}
        rows={rows}
        keyOf={({ service }) => service.id}
        guide="concepts/pipelines"
        empty="There are no pipelines. A pipeline aggregates the records of a topic in time windows."
        columns={[
          ["Name", ({ service }) => <ServiceLink id={service.id} name={service.labels?.[LABEL]} />],
          [
            "State",
            ({ service }) => (
              <Detailed detail={service.headline}>
                <ServiceState service={service} />
              </Detailed>
            ),
          ],
          ["Tasks", ({ service }) => taskCount(service), "extra number"],
          ["Reads", ({ group }) => <Chips of={group?.topics} />, "extra"],
          ["Lag", ({ group }) => (group?.lag ? count(group.lag) : NOTHING), "number"],
          ["Last commit", ({ group }) => <Ago time={group?.last_commit_at} />, "extra"],
          [
            "Open",
            ({ service, config }) => (
              <>
                {config && <a href={pathTo("configs", config.id)}>Definition</a>}
                <a href={pathTo("services", service.id, "logs")}>Logs</a>
              </>
            ),
            "buttons",
          ],
        ]}
      />
      <Command line="swarmctl pipeline ls" />
    </Page>
  );
}

import type { FrameworkRow } from "@contracts";
import { call } from "../api/client";
import { useWatch } from "../api/watch";
import { ask } from "../frame/Dialog";
import { useQuery } from "../frame/query";
import { goTo, pathTo } from "../frame/route";
import { LogView } from "../logs/Logs";
import { Command } from "../parts/Command";
import { Search } from "../parts/Form";
import { Chips, Facts, Page } from "../parts/Layout";
import { TableCard } from "../parts/List";
import { Pending, State } from "../parts/State";
import { Detailed } from "../parts/Table";
import { Ago } from "../parts/Time";
import { amounts, count, outOf, words } from "../text/format";
import { usePermissions } from "../users/permissions";

const MAX_TASKS = 200;

function FrameworkState({ state = "SUBSCRIBED" }: FrameworkRow) {
  return <State tone={state === "SUBSCRIBED" ? "good" : state === "REMOVED" ? "idle" : "warning"}>{words(state)}</State>;
}

export function FrameworksPage() {
  const frameworks = useWatch("Frameworks/List", {});
  return (
    <Page title="Frameworks">
      <TableCard
        title="All frameworks"
        of={frameworks}
        rows={frameworks.response?.frameworks}
        keyOf={(framework) => framework.id}
        guide="concepts/offers"
        empty="No framework has subscribed. A framework is a Mesos scheduler that launches its own tasks."
        columns={[
          ["Name", ({ id, name }) => <a href={pathTo("frameworks", id)}>{name ?? id}</a>],
          ["State", (framework) => <FrameworkState {...framework} />],
          ["Shares", (framework) => <Chips of={framework.roles} />, "extra"],
          ["Tasks", (framework) => count(framework.task_count), "number"],
          ["Offers", (framework) => count(framework.offer_count), "extra number"],
          ["Reserved", (framework) => amounts(framework.used_nano_cpus, framework.used_memory_bytes), "extra"],
        ]}
      />
      <Command line="swarmctl framework ls" />
    </Page>
  );
}

export function FrameworkPage({ id, taskId }: { id: string; taskId?: string }) {
  const canChange = usePermissions().has("OPERATOR");
  const [search, setSearch] = useQuery("tasks.search");
  const watched = useWatch("Frameworks/Inspect", { framework: id });
  const framework = watched.response;
  if (!framework)
    return (
      <Page title="Framework">
        <Pending error={watched.error} />
      </Page>
    );

  const { name = id, tasks = [] } = framework;
  const found = tasks.filter((task) => [task.name, task.state, task.node_name].join(" ").toLowerCase().includes(search.toLowerCase()));
  return (
    <Page
      title={name}
      state={<FrameworkState {...framework} />}
      actions={
        canChange && (
          <button class="destructive" onClick={() => tearDown(framework)}>
            Tear down
          </button>
        )
      }
    >
      {framework.reasons?.map((reason) => (
        <p key={reason} class="note warning">
          {reason}
        </p>
      ))}
      <Facts
        of={{
          Shares: <Chips of={framework.roles} />,
          Login: framework.login,
          Offers: count(framework.offer_count),
          Reserved: amounts(framework.used_nano_cpus, framework.used_memory_bytes),
          Subscribed: <Ago time={framework.created_at} />,
        }}
      />
      {taskId && <LogView key={taskId} name={taskId} selector={{ task_ids: [taskId] }} tasks={tasks} followed={1} />}
      <TableCard
        title="Tasks"
        of={watched}
        actions={
          <>
            {found.length > MAX_TASKS && <small>Showing {outOf(MAX_TASKS, found.length)}</small>}
            <Search label="Search in Tasks" value={search} onChange={setSearch} />
          </>
        }
        rows={found.slice(0, MAX_TASKS)}
        keyOf={(task) => task.id}
        empty="There are no tasks."
        columns={[
          ["Task", (task) => <Detailed detail={task.framework_task_id}>{task.name}</Detailed>],
          ["Node", (task) => task.node_name, "extra"],
          ["State", ({ state = "", message }) => <Detailed detail={message}>{words(state.replace("TASK_", ""))}</Detailed>, "wide"],
          ["Open", (task) => <a href={pathTo("frameworks", id, task.id)}>Logs</a>, "buttons"],
        ]}
      />
    </Page>
  );
}

const tearDown = ({ id = "", name = id }: FrameworkRow) =>
  ask({
    title: `Tear down ${name}?`,
    body: <p>Its tasks stop, and it cannot subscribe with its ID again.</p>,
    submit: "Tear down",
    isDangerous: true,
    run: () => call("Frameworks/Teardown", { framework: id }).then(() => goTo("frameworks")),
    done: `Tore down ${name}.`,
  });

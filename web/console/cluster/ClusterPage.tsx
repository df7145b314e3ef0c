import type { ClusterStatusResponse, ClusterTotals, ManagersStatus } from "@contracts";
import type { ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import { useWatch } from "../api/watch";
import { loadPages } from "../frame/loadPages";
import { pathTo } from "../frame/route";
import { Card, Page } from "../parts/Layout";
import { ErrorNote, Pending } from "../parts/State";
import { NewServiceButton, ServiceList } from "../services/ServicesPage";
import { DeployButton, type ListedStack, StackList, useStacks } from "../stacks/StackList";
import { count, type Count, counted, numberOf } from "../text/format";
import { ChangesAndUse } from "../usage/ChangesAndUse";
import { Meter } from "../usage/Meter";
import { usePermissions } from "../users/permissions";
import { ClusterMap } from "./ClusterMap";
import { FirstSteps } from "./FirstSteps";
import { otherTroubles, troublesOfTeam } from "./others";
import { Troubles } from "./Troubles";

const TROUBLED = { only_troubled: true, limit: 4 };
const MAX_STACKS = 8;

export function ClusterPage() {
  const seesCluster = usePermissions().has("VIEWER");
  const services = useWatch("Lists/Services", TROUBLED);
  const nodes = useWatch("Lists/Nodes", seesCluster && TROUBLED);
  const managers = useWatch("Managers/Status", seesCluster && {});
  const status = useWatch("Why/ClusterStatus", seesCluster && { only_counts: true });
  const incidents = useWatch("Alerts/ListIncidents", !seesCluster && {});
  const stacks = useStacks();
  const canStart = usePermissions().has("OPERATOR") && status.response && !status.response.services;
  const needed = seesCluster ? [services, nodes, managers, status] : [services, incidents, stacks, stacks.routes];
  const isReady = needed.every(({ response, error }) => response ?? error);
  const error = needed.find((watched) => watched.error)?.error;

  // The history and the charts load after the first paint.
  const [isPainted, setPainted] = useState(false);
  useEffect(() => {
    if (isReady) {
      performance.mark("first-picture");
      loadPages();
    }
    setPainted(isReady);
  }, [isReady]);

  return (
    <Page
      title="Cluster"
      actions={
        <>
          <NewServiceButton isSecondary />
          <DeployButton />
        </>
      }
    >
      {isReady ? (
        <div class="stack" data-ready="cluster">
          <ErrorNote error={error} />
          <Troubles
            services={services.response}
            nodes={nodes.response}
            managers={managers.response}
            others={seesCluster ? otherTroubles(status.response) : troublesOfTeam(stacks.stacks, incidents.response?.incidents)}
            isComplete={!error}
          />
          {canStart && <FirstSteps />}
          {seesCluster && <Totals status={status.response} totals={nodes.response?.cluster} managers={managers.response} />}
          <Stacks stacks={stacks.stacks} />
          {!seesCluster && <ServiceList title="Your services" />}
        </div>
      ) : (
        <Pending />
      )}
      {isPainted && seesCluster && <ClusterMap />}
      {isPainted && <ChangesAndUse />}
    </Page>
  );
}

function Stacks({ stacks }: { stacks: ListedStack[] }) {
  const more = stacks.length - MAX_STACKS;
  return stacks.length > 0 ? (
    <Card title="Stacks" actions={more > 0 && <a href={pathTo("stacks")}>{counted(more, "more stack")}</a>}>
      <StackList stacks={stacks.slice(0, MAX_STACKS)} />
    </Card>
  ) : null;
}

function Totals({ status, totals, managers }: { status?: ClusterStatusResponse; totals?: ClusterTotals; managers?: ManagersStatus }) {
  const used = useWatch("Usage/Top", { by: "NODE", limit: 1 }).response?.sum?.used;
  if (!status || !totals || !managers) return null;
  const { members = [] } = managers;
  return (
    <div class="totals">
      <Total title="Services" part={status.services_converged} whole={status.services} state="converged">
        {count(status.tasks_running)} of {counted(status.tasks_wanted, "task")} running
        {numberOf(status.tasks_lost) > 0 && `, ${count(status.tasks_lost)} lost`}
      </Total>
      <Total title="Nodes" part={totals.nodes_ready} whole={totals.nodes} state="ready">
        {count(status.nodes_drained)} drained, {count(status.nodes_paused)} paused
      </Total>
      <Total title="Managers" part={members.filter((member) => member.reachable).length} whole={members.length} state="reachable">
        {managers.has_quorum
          ? managers.failures_survived
            ? `tolerates ${counted(managers.failures_survived, "failure")}`
            : "no redundancy"
          : "no quorum"}
      </Total>
      <div>
        <b>CPU in use</b>
        <Meter of="cpu" used={used} {...totals} />
      </div>
      <div>
        <b>Memory in use</b>
        <Meter of="memory" used={used} {...totals} />
      </div>
    </div>
  );
}

function Total({
  title,
  part,
  whole,
  state,
  children,
}: {
  title: string;
  part: Count;
  whole: Count;
  state: string;
  children: ComponentChildren;
}) {
  return (
    <div>
      <a href={pathTo(title.toLowerCase())}>
        <b>{title}</b>
      </a>
      <div>
        <span class="figure">{count(part)}</span> <small>{numberOf(whole) > 0 && `of ${count(whole)} ${state}`} </small>
      </div>
      <small>{children}</small>
    </div>
  );
}

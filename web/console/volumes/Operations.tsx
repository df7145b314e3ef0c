import type { BackupSchedule, BackupScheduleList, VolumeOperation, VolumeOperation_State } from "@contracts";
import { call } from "../api/client";
import { useWatch, type Watched } from "../api/watch";
import { ask } from "../frame/Dialog";
import { pathTo } from "../frame/route";
import { swarmctl } from "../parts/Command";
import { TableCard } from "../parts/List";
import { State, type Tone } from "../parts/State";
import { Detailed } from "../parts/Table";
import { Ago, useNow } from "../parts/Time";
import { bytes, words } from "../text/format";

const TONES: Record<VolumeOperation_State, Tone> = { QUEUED: "idle", RUNNING: "busy", SUCCEEDED: "good", FAILED: "bad", CANCELED: "idle" };

function problemOf(schedule: BackupSchedule, now: number): string | undefined {
  if (schedule.suspended_because) return "suspended";
  if (schedule.error) return "failed";
  if (Date.parse(schedule.overdue_at ?? "") <= now) return "overdue";
  return schedule.gap && "incomplete";
}

export function ScheduleState({ schedule }: { schedule: BackupSchedule }) {
  const problem = problemOf(schedule, useNow());
  const [tone, text] = schedule.succeeded_at ? (["good", "on schedule"] as const) : (["idle", "not run yet"] as const);
  return (
    <Detailed detail={schedule.suspended_because ?? schedule.error ?? (schedule.gap && `The backup ${schedule.gap}`)}>
      <State tone={problem ? "bad" : tone}>{problem ?? text}</State>
    </Detailed>
  );
}

export function OperationState({ operation: { state = "QUEUED", error, step, warnings = [] } }: { operation: VolumeOperation }) {
  return (
    <Detailed detail={[error ?? step, ...warnings].filter(Boolean).join("; ")}>
      <State tone={TONES[state]}>{words(state)}</State>
    </Detailed>
  );
}

/** The stack, if the schedule is that of one. */
export const stackOf = ({ volume = "" }: BackupSchedule): string | undefined => /^_stack\.(.+)/.exec(volume)?.[1];

function Subject({ schedule }: { schedule: BackupSchedule }) {
  const stack = stackOf(schedule);
  return stack ? <a href={pathTo("stacks", stack, "backups")}>stack {stack}</a> : <>{schedule.volume}</>;
}

export function Backups({ schedules }: { schedules: Watched<BackupScheduleList> }) {
  return (
    <TableCard
      title="Backup schedules"
      of={schedules}
      rows={schedules.response?.schedules}
      keyOf={(schedule) => schedule.volume}
      empty="Nothing is backed up on a schedule."
      guide="operating/stack-backups"
      columns={[
        [
          "Of",
          (schedule) => (
            <Detailed detail={schedule.location}>
              <Subject schedule={schedule} />
            </Detailed>
          ),
        ],
        [
          "Schedule",
          (schedule) => (
            <Detailed detail={schedule.time_zone}>
              <code>{schedule.schedule}</code>
            </Detailed>
          ),
          "extra",
        ],
        ["State", (schedule) => <ScheduleState schedule={schedule} />, "wide"],
        ["Last success", (schedule) => <Ago time={schedule.succeeded_at} />],
      ]}
    />
  );
}

export function Operations({ canChange }: { canChange: boolean }) {
  const operations = useWatch("VolumeOperations/List", {});
  return (
    <TableCard
      title="Moves, backups and restores"
      of={operations}
      rows={operations.response?.operations}
      keyOf={(operation) => operation.id}
      empty="There have been none recently."
      columns={[
        ["Operation", (operation) => operation.description],
        ["State", (operation) => <OperationState operation={operation} />],
        ["Transferred", (operation) => bytes(operation.transferred_bytes), "extra number"],
        ["Started", (operation) => <Ago time={operation.created_at} />, "extra"],
        ["Actions", (operation) => canChange && !operation.ended_at && <button onClick={() => cancel(operation)}>Stop</button>, "buttons"],
      ]}
    />
  );
}

const cancel = ({ description = "", volumes: [volume = ""] = [] }: VolumeOperation) =>
  ask({
    title: `Stop the ${description}?`,
    body: null,
    command: swarmctl("volume", "cancel", volume),
    submit: "Stop it",
    isDangerous: true,
    run: () => call("VolumeOperations/Cancel", { volume }),
    done: "It is stopping.",
  });

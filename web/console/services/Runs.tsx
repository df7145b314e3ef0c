import type { JobRun_State, JobSchedule } from "@contracts";
import { Card, Facts } from "../parts/Layout";
import { State, type Tone } from "../parts/State";
import { Detailed, Table } from "../parts/Table";
import { Ago, dateAndTime } from "../parts/Time";
import { count, visible, words } from "../text/format";

const TONES: Record<JobRun_State, Tone> = { UNKNOWN: "idle", RUNNING: "busy", COMPLETE: "good", FAILED: "bad", STOPPED: "idle" };

/** The next time and the past runs of a scheduled job, in the browser's time zone. */
export function Runs({ schedule }: { schedule: JobSchedule }) {
  return (
    <>
      <Facts
        of={{
          Schedule: schedule.schedule,
          "Time zone": schedule.time_zone ?? "UTC",
          "Next run (local time)": schedule.next_at ? dateAndTime(new Date(schedule.next_at)) : schedule.suspended ? "suspended" : "none",
        }}
      />
      <Card title="Runs">
        <Table
          rows={schedule.runs}
          keyOf={(run) => run.number}
          empty="The job has not run yet."
          columns={[
            ["Run", (run) => count(run.number), "number"],
            [
              "State",
              ({ state = "UNKNOWN", error }) => (
                <Detailed detail={error && visible(error)}>
                  <State tone={TONES[state]}>{words(state)}</State>
                </Detailed>
              ),
              "wide",
            ],
            ["Scheduled", (run) => (run.scheduled_at ? dateAndTime(new Date(run.scheduled_at)) : "manual"), "extra"],
            ["Started", (run) => <Ago time={run.started_at} />],
            ["Ended", (run) => <Ago time={run.ended_at} />, "extra"],
            ["Skipped times", (run) => count(run.skipped_times), "extra number"],
          ]}
        />
      </Card>
    </>
  );
}

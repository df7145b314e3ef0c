using Docker.Swarmkit.V1;
using Skep.Manager.Orchestration;
using Skep.Manager.Tests.Orchestration;
using Skep.Specs.Schedules;
using Skep.V1;

namespace Skep.Manager.Tests.Jobs;

[Slow]
public sealed class ScheduleSimulationTests
{
    public static TheoryData<int> AllSeeds => [.. Seeds.Take(12, from: 1)];

    [Theory]
    [MemberData(nameof(AllSeeds))]
    public void Every_time_is_triggered_or_skipped_once_and_only_one_run_has_wanted_tasks(int seed)
    {
        var job = new JobCluster(seed);
        LittleManager manager = job.Manager;
        var random = new Random(seed);
        long start = manager.Now.ToUnixTimeSeconds();
        Dictionary<ulong, long> triggered = [];
        string down = "";
        manager.FateOf = static t => t.Id[^1] % 5 == 0 ? Fate.FailsAfter(1) : Fate.CompletesAfter(t.Id[^2] % 8);
        job.Create("*/10 * * * * *", seed % 3 == 0 ? static s => s.GlobalJob = new() : static s => s.ReplicatedJob.TotalCompletions = 2);
        manager.OnQuiet = () =>
        {
            // A task that was lost may still be stopping when its node returns.
            Assert.All(
                job.Tasks.Where(static t => t.IsWanted() && !t.HasEnded()),
                task => Assert.Equal(job.State.InProgress()?.Number, task.JobIteration.Index));
            foreach (JobRun run in job.State.Runs.Where(static run => run.ScheduledAt is not null))
            {
                triggered[run.Number] = run.ScheduledAt.Seconds;
            }
        };
        manager.OnCommit = commit => Assert.All(
            commit.Changes.Where(static c => c.Old is SwarmTask old && old.IsWanted()).Select(static c => (SwarmTask)c.Object),
            task => Assert.True(task.DesiredState != TaskState.Remove || task.NodeId == down, "a run was cut short"));

        for (int step = 0; step < 80; step++)
        {
            manager.Run(random.Next(1, 60) / 10.0);
            switch (random.Next(6))
            {
                case 0 or 1:
                    // An election takes a while, and the new leader's clock may be behind.
                    manager.Time.AdjustTime(manager.Now.AddSeconds(random.Next(-1, 6)));
                    job.ChangeLeader();
                    break;
                case 2:
                    job.Update(LittleManager.Image($"job:{step}"));
                    break;
                case 3 when job.State.InProgress() is null:
                    job.RunNow();
                    break;
                case 4 when down == "":
                    manager.Set(down = $"n{random.Next(1, 4)}", NodeStatus.Types.State.Down);
                    break;
                case 5 when down != "":
                    manager.Set(down, NodeStatus.Types.State.Ready);
                    down = "";
                    break;
            }
        }
        manager.FateOf = static _ => Fate.CompletesAfter(1);
        manager.Run(40);

        Assert.Distinct(triggered.Values);
        Assert.Equal((manager.Now.ToUnixTimeSeconds() - start) / 10, triggered.Count + (long)job.State.SkippedTimes);
        Assert.Equal(job.State.TotalRuns, job.Service.JobStatus.JobIteration.Index);
        Assert.True(job.Why.Converged, manager.Describe());
    }
}

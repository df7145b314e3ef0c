using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Manager.Orchestration;
using Skep.V1;

namespace Skep.Manager.Why;

/// <summary>The progress of a job's current iteration.</summary>
/// <param name="Wanted">How many tasks must complete.</param>
/// <param name="Complete">The complete tasks.</param>
/// <param name="GivenUp">The last task of each slot whose restart policy allows no further attempt.</param>
internal sealed record JobProgress(ulong Wanted, IReadOnlyList<SwarmTask> Complete, IReadOnlyList<SwarmTask> GivenUp)
{
    /// <summary>Whether all tasks are complete.</summary>
    public bool IsComplete => Wanted > 0 && (ulong)Complete.Count >= Wanted;

    /// <summary>The explanation if nothing more will happen; null if the job continues.</summary>
    public Reason? Ending
    {
        get
        {
            if (Wanted == 0 || (ulong)(Complete.Count + GivenUp.Count) < Wanted)
            {
                return null;
            }
            return new()
            {
                Kind = Reason.Types.Kind.JobOver,
                Summary = IsComplete
                    ? $"the job is done: {Tasks(Wanted)} complete"
                    : $"the job has ended: {Complete.Count} of {Tasks(Wanted)} complete, {GivenUp.Count} failed",
                Since = Timestamp.FromDateTimeOffset(Complete.Concat(GivenUp).Max(static t => t.ReportedAt())),
            };
        }
    }

    public static bool IsJob(Service service) =>
        service.Spec?.ModeCase is ServiceSpec.ModeOneofCase.ReplicatedJob or ServiceSpec.ModeOneofCase.GlobalJob;

    /// <summary>Derives the progress of a job from its tasks.</summary>
    public static JobProgress Of(WhySnapshot cluster, Service service)
    {
        ulong run = NewTask.JobIterationOf(service);
        List<SwarmTask> complete = [];
        List<SwarmTask> givenUp = [];
        ulong inProgress = 0;
        foreach (Slot slot in Slot.Group(cluster.TasksOf(service.Id).Where(t => JobTasks.IterationOf(t) == run), cluster.KeyOf).Values)
        {
            if (slot.Tasks.Find(static t => t.Observed == TaskState.Complete) is { } done)
            {
                complete.Add(done.Task);
            }
            else if (slot.Wanted.Any())
            {
                // Only a global job uses this count, and it does not wait for a node that is down.
                inProgress += slot.Wanted.All(t => cluster.IsLost(t.Task)) ? 0u : 1u;
            }
            else if (slot.Newest is { Observed: TaskState.Failed or TaskState.Rejected } last)
            {
                givenUp.Add(last.Task);
            }
        }
        ulong wanted = service.Spec.ReplicatedJob?.TotalCompletions ?? inProgress + (ulong)(complete.Count + givenUp.Count);
        return new(wanted, complete, givenUp);
    }

    private static string Tasks(ulong count) => count == 1 ? "1 task is" : $"{count} tasks are";
}

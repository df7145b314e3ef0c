using Docker.Swarmkit.V1;
using Skep.Specs.Labels;

namespace Skep.Specs;

/// <summary>
/// The values of the label <c>skep.stopped</c>. A stopped service has no tasks, and keeps its replicas, pins and revisions. The leader
/// advances the label in the order of a stack's dependencies. Pure.
/// </summary>
public static class StoppedServices
{
    /// <summary>It runs until the services that depend on it have stopped.</summary>
    public const string Stopping = "stopping";

    public const string Stopped = "true";

    /// <summary>It stays stopped until its dependencies are met.</summary>
    public const string Starting = "starting";

    /// <summary>The label's value; null without it.</summary>
    public static string? StopPhase(this ServiceSpec spec) => SkepLabels.Requested(spec)[SkepLabels.Stopped];

    /// <summary>Whether the service is to have no tasks.</summary>
    public static bool IsStopped(this ServiceSpec spec) => spec.StopPhase() is Stopped or Starting && spec.CanBeStopped();

    /// <summary>Whether it is stopped, or scaled to zero.</summary>
    public static bool WantsNoTasks(this ServiceSpec spec) => spec.Replicated is { Replicas: 0 } || spec.IsStopped();

    /// <summary>A job without a schedule cannot: its tasks are the record that it has run.</summary>
    public static bool CanBeStopped(this ServiceSpec spec) => !spec.IsJob() || SkepLabels.Requested(spec).IsScheduled;
}

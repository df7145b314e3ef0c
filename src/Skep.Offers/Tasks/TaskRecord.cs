using Docker.Swarmkit.V1;
using Google.Protobuf;
using Skep.Api;
using Skep.Mesos;
using Skep.Offers.Holdings;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Specs.Labels;

namespace Skep.Offers.Tasks;

/// <summary>Why the master has ended a task. The names are stored in a label.</summary>
internal enum Ending
{
    None,
    Killed,
    OutOfTime,
    Drained,
    FrameworkRemoved,
    Lost,
    Gone,
    GoneByOperator,
}

/// <summary>
/// A framework's task at one moment. All that must outlive a leader is in the labels of the stored task, which managers of earlier builds
/// keep too. Immutable.
/// </summary>
/// <param name="Stored">The cluster's task.</param>
/// <param name="Info">What the framework launched, without the command.</param>
/// <param name="Resources">What it holds until it has ended.</param>
internal sealed record TaskRecord(SwarmTask Stored, TaskInfo Info, Bundle Resources)
{
    private const string InfoLabel = "skep.framework.info.v1";
    private const string EndingLabel = "skep.framework.ending";
    private const string RetiredLabel = "skep.framework.retired";

    public bool IsOnDownNode { get; init; }

    public string MesosId => Info.TaskId.Value;

    public string FrameworkId => FrameworkTasks.FrameworkOf(Stored)!;

    public string Role => SkepLabels.Of(Stored).Share;

    public bool Holds => NodeState.Holds(Stored);

    public Ending Ending => EndingOf(Stored);

    /// <summary>Whether the framework knows that the task has ended. It is then kept for its logs alone.</summary>
    public bool IsRetired => Stored.ServiceAnnotations.Labels.ContainsKey(RetiredLabel);

    /// <summary>Labels a new task.</summary>
    public static TaskRecord New(SwarmTask task, TaskInfo launched, Bundle resources, FrameworkInfo framework, string role)
    {
        // Anyone who may see the task sees this, so it omits the fields that may contain passwords.
        ContainerInfo? container = launched.Container?.Clone();
        container?.Docker?.Parameters.Clear();
        var info = new TaskInfo
        {
            Name = launched.Name,
            TaskId = launched.TaskId,
            AgentId = launched.AgentId,
            Resources = { ResourceMessages.Write(resources) },
            Labels = launched.Labels,
            Discovery = launched.Discovery,
            Container = container,
            MaxCompletionTime = launched.MaxCompletionTime,
        };
        task.ServiceAnnotations = new(task.ServiceAnnotations)
        {
            Name = FrameworkTasks.NameFor(framework.Name),
            Labels =
            {
                [RolePaths.Label] = role,
                [FrameworkTasks.FrameworkLabel] = framework.Id.Value,
                [FrameworkTasks.TaskLabel] = info.TaskId.Value,
                [InfoLabel] = Convert.ToBase64String(info.ToByteArray()),
            },
        };
        return new(task, info, resources);
    }

    /// <summary>Reads a stored task; null if no framework has launched it, or its label cannot be read.</summary>
    public static TaskRecord? Read(SwarmTask task)
    {
        if (FrameworkTasks.FrameworkOf(task) is null || !task.ServiceAnnotations.Labels.TryGetValue(InfoLabel, out string? text))
        {
            return null;
        }
        try
        {
            TaskInfo info = MesosCodec.Protobuf.Read<TaskInfo>(Convert.FromBase64String(text));
            return new(task, info, ResourceMessages.Read(info.Resources));
        }
        catch (FormatException)
        {
            return null;
        }
    }

    /// <summary>The task as it is to be stored to stop it; null if it has ended, or is being stopped for as strong a reason.</summary>
    public static SwarmTask? Ended(SwarmTask task, Ending why) =>
        !NodeState.Holds(task) || (EndingOf(task) is not Ending.None and var earlier && (earlier >= Ending.Lost || why < Ending.Lost))
            ? null
            : Stopped(task, EndingLabel, why.ToString());

    /// <summary>The task as it is to be stored once its framework knows that it has ended.</summary>
    public static SwarmTask Retired(SwarmTask task) => Stopped(task, RetiredLabel, "");

    public static SwarmTask WithGrace(SwarmTask task, TimeSpan grace) =>
        new(task) { ServiceAnnotations = { Labels = { [FrameworkTasks.GraceLabel] = $"{(long)grace.TotalMilliseconds}" } } };

    private static Ending EndingOf(SwarmTask task) =>
        task.ServiceAnnotations.Labels.TryGetValue(EndingLabel, out string? text) && Enum.TryParse(text, out Ending why)
            ? why
            : Ending.None;

    private static SwarmTask Stopped(SwarmTask task, string label, string value)
    {
        SwarmTask changed = task.SharingCopy();
        changed.ServiceAnnotations = task.ServiceAnnotations.Clone();
        changed.ServiceAnnotations.Labels[label] = value;
        changed.DesiredState = task.DesiredState < TaskState.Shutdown ? TaskState.Shutdown : task.DesiredState;
        return changed;
    }
}

using Docker.Swarmkit.V1;
using Skep.Specs.Labels;
using Skep.V1;

namespace Skep.Compose.Translation;

/// <summary>A service during its translation.</summary>
internal sealed class ServiceDraft(StackDraft stack, Setting keys)
{
    public const string Kind = "service";

    public StackDraft Stack => stack;

    public Setting Keys => keys;

    /// <summary>Its name in the cluster.</summary>
    public string Name => Spec.Annotations.Name;

    // Docker's command line also sends the empty messages, and a difference would replace the tasks.
    public StackService Result { get; } = new()
    {
        Spec = new()
        {
            Annotations = new() { Name = stack.ServiceNameOf(keys.Key) },
            Task = new() { Container = new() { Privileges = new() }, Resources = new(), Placement = new() },
            Endpoint = new(),
        },
    };

    public ServiceSpec Spec => Result.Spec;

    public ContainerSpec Container => Spec.Task.Container;

    /// <summary>Whether another service waits until this one has completed.</summary>
    public bool IsAwaited { get; set; }

    /// <summary>Whether it has a schedule, valid or not.</summary>
    public bool IsScheduled => Spec.Annotations.Labels.ContainsKey(SkepLabels.Schedule.Name);

    /// <summary>The tasks per run of a job for swarm-cronjob, whose files set the replicas to 0; null for other services.</summary>
    public ulong? CronjobReplicas { get; set; }

    public bool HasInvalidHostOption { get; set; }

    public Setting this[string key] => keys[key];

    /// <summary>Records that a value is the source of a field of the spec, and returns the value.</summary>
    public Setting For(string field, Setting origin)
    {
        stack.Locate(Kind, Name, field, origin);
        return origin;
    }
}

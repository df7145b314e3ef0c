using Docker.Swarmkit.V1;
using SwarmTask = Docker.Swarmkit.V1.Task;

namespace Skep.Api;

/// <summary>Builds names for objects that have none of their own (source: moby/swarmkit api/naming).</summary>
public static class ObjectNames
{
    /// <summary>What <see cref="IsPlain"/> accepts, for errors.</summary>
    public const string PlainRule = "1 to 64 ASCII letters, digits or . _ -, starting with a letter or digit";

    /// <summary>Whether a name is valid for a token or a receiver of alerts.</summary>
    public static bool IsPlain(string name) => name.Length is > 0 and <= 64 && char.IsAsciiLetterOrDigit(name[0])
        && name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-');

    /// <summary>The runtime of tasks that are containers.</summary>
    public const string ContainerRuntime = "container";

    /// <summary>The runtime of tasks that represent a container outside the cluster's control.</summary>
    public const string AttachmentRuntime = "attachment";

    /// <summary>The full name of a task: its own name, or service.slot.id, or service.node.id if it belongs to a node.</summary>
    public static string Of(SwarmTask task)
    {
        if (!string.IsNullOrEmpty(task.Annotations?.Name))
        {
            return task.Annotations.Name;
        }
        return $"{ServiceAndSlot(task)}.{task.Id}";
    }

    /// <summary>The short name of a task: service.slot, or service.node if it belongs to a node.</summary>
    public static string ServiceAndSlot(SwarmTask task)
    {
        string instance = task.Slot == 0 ? task.NodeId : task.Slot.ToString(System.Globalization.CultureInfo.InvariantCulture);
        return $"{task.ServiceAnnotations?.Name}.{instance}";
    }

    /// <summary>
    /// The runtime of a task: "container", "attachment", or the kind of a generic runtime in lower case; null if the spec has none.
    /// </summary>
    public static string? RuntimeOf(TaskSpec? spec) => spec?.RuntimeCase switch
    {
        TaskSpec.RuntimeOneofCase.Container => ContainerRuntime,
        TaskSpec.RuntimeOneofCase.Attachment => AttachmentRuntime,
        TaskSpec.RuntimeOneofCase.Generic => spec.Generic.Kind.ToLowerInvariant(),
        _ => null,
    };

    /// <summary>The name of a node for users: its host name, or its id until it has registered.</summary>
    public static string Of(Node node)
    {
        return string.IsNullOrEmpty(node.Description?.Hostname) ? node.Id : node.Description.Hostname;
    }

    /// <summary>The mode of a service: replicated, global, replicated-job or global-job; empty if the spec has none.</summary>
    public static string ModeOf(ServiceSpec? spec) => spec?.ModeCase switch
    {
        ServiceSpec.ModeOneofCase.Replicated => "replicated",
        ServiceSpec.ModeOneofCase.Global => "global",
        ServiceSpec.ModeOneofCase.ReplicatedJob => "replicated-job",
        ServiceSpec.ModeOneofCase.GlobalJob => "global-job",
        _ => "",
    };
}

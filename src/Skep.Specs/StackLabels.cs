using Docker.Swarmkit.V1;

namespace Skep.Specs;

/// <summary>The labels with which Docker marks the objects of a stack.</summary>
public static class StackLabels
{
    /// <summary>The stack's name. Services, their containers, networks, secrets, configs and volumes have it.</summary>
    public const string Namespace = "com.docker.stack.namespace";

    /// <summary>A service's image as the file names it, before it is pinned to a digest.</summary>
    public const string Image = "com.docker.stack.image";

    /// <summary>Skep's own: the service for which a deployment has scaled this one to 0, because both write to a volume.</summary>
    public const string StoppedFor = "skep.stack.stopped-for";

    /// <summary>Beside <see cref="StoppedFor"/>, which names only the first: how many services have waited for that stop.</summary>
    public const string Successors = "skep.stack.successors";

    /// <summary>Skep's own: the ID of the node on which the service's whole stack is kept.</summary>
    public const string Node = "skep.stack.node";

    /// <summary>Skep's own: marks a network or secret that the teams may use with which its stack is shared.</summary>
    public const string Exported = "skep.exported";

    public static bool IsExported(Annotations? annotations) => annotations?.Labels.GetValueOrDefault(Exported) == "true";

    /// <summary>The stack that an object belongs to, or null.</summary>
    public static string? StackOf(Annotations? annotations) => annotations?.Labels.GetValueOrDefault(Namespace);
}

using Skep.Api;

namespace Skep.Specs.Labels;

/// <summary>One <c>skep.*</c> label of services: a row of the catalogue in <see cref="SkepLabels"/>.</summary>
/// <param name="Name">The label's key.</param>
/// <param name="Level">The <see cref="LabelLevel"/> that gave it its meaning.</param>
/// <param name="Permission">What a user needs to set it, in addition to the permission to change the service.</param>
/// <param name="ReplacesTasks">Whether an update that adds, changes or removes it replaces the tasks.</param>
/// <param name="NeedsNode">Whether the agent implements it, so that tasks run only on nodes of its level or higher.</param>
/// <param name="Validate">Returns the error message for a value, or null if it is valid. Without it, every value is valid.</param>
public sealed record ServiceLabel(
    string Name,
    int Level,
    LabelPermission Permission = LabelPermission.None,
    bool ReplacesTasks = false,
    bool NeedsNode = false,
    Func<string, string?>? Validate = null)
{
    /// <summary>The first release that has it, such as 0.3.</summary>
    public string Release => $"0.{Math.Max(Level, LabelLevel.Initial) + 1}";
}

/// <summary>The permission that a label needs.</summary>
public enum LabelPermission
{
    /// <summary>None beyond the permission to change the service.</summary>
    None,

    /// <summary>The operator role for the share that the value names, or for the whole cluster.</summary>
    Share,

    /// <summary>The viewer role for the whole cluster.</summary>
    ClusterViewer,

    /// <summary>The operator role for the whole cluster.</summary>
    ClusterOperator,

    /// <summary>The administrator role for the whole cluster.</summary>
    Administrator,

    /// <summary>The permission to use the secret that the value names.</summary>
    Secret,

    /// <summary>The permissions to change the program of the service that the value names.</summary>
    Service,
}

using System.Globalization;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Labels;

namespace Skep.Scheduling;

/// <summary>What a task's host options require of its node, so that it never runs without one of them.</summary>
/// <param name="Access">What the node must allow.</param>
/// <param name="Inactive">A label that was stored without admission, and rules out every node; null if there is none.</param>
/// <param name="NeedsDocker25">Whether earlier Docker Engines would ignore some of its privileges.</param>
public sealed record RequiredHostOptions(HostAccess Access, ServiceLabel? Inactive, bool NeedsDocker25)
{
    private const int FirstDockerWithPrivileges = 25;

    /// <summary>The requirements of a task; null if it has none.</summary>
    public static RequiredHostOptions? Of(SwarmTask task)
    {
        var labels = SkepLabels.Of(task);
        (HostAccess access, ServiceLabel? inactive) = (labels.HostAccess, labels.InactiveHostOption);

        // A service of an earlier release has no record of admission, and keeps its nodes.
        bool needsDocker25 = LabelLevel.Of(task.SpecVersion) > 0 && HostOptions.NeedsDocker25(task.Spec);
        return access == HostAccess.None && inactive is null && !needsDocker25 ? null : new(access, inactive, needsDocker25);
    }

    internal string Key => $"{(int)Access}{(Inactive is null ? "" : "I")}{(NeedsDocker25 ? "D" : "")}";

    internal bool AreMetBy(Node node) =>
        Inactive is null && MissingOn(node) == HostAccess.None && !(NeedsDocker25 && IsEarlierDocker(node));

    /// <summary>Describes why a node does not meet them.</summary>
    internal FeasibilityFailure Describe(Node node) =>
        Inactive is not null
            ? new(
                FeasibilityFilters.HostOptions, $"label {Inactive.Name}", "a spec that was admitted with the label", "it is not in effect")
        : MissingOn(node) is not HostAccess.None and var missing
            ? new(
                FeasibilityFilters.HostOptions,
                "host access",
                $"swarmd {AllowedHostAccess.Flag} {AllowedHostAccess.Format(Access)}",
                $"{AllowedHostAccess.Format(missing)} not allowed")
        : new(
            FeasibilityFilters.HostOptions,
            "security options",
            $"a Skep node, or Docker {FirstDockerWithPrivileges} or later",
            $"Docker {UserText.Short(node.Description?.Engine?.EngineVersion ?? "")}, which would ignore them");

    /// <summary>How a node can meet them.</summary>
    internal string Remedy(Node node) =>
        Inactive is not null
            ? $"A manager that does not support the label {Inactive.Name} stored it. Upgrade all managers and update the service with "
                + "--force, or remove the label."
        : MissingOn(node) != HostAccess.None
            ? $"Restart swarmd on a node with {AllowedHostAccess.Flag} {AllowedHostAccess.Format(Access | AllowedHostAccess.Of(node))}, "
                + "or remove the option from the service."
        : "Upgrade the Docker Engine, add a Skep node, or remove the security options.";

    private static bool IsEarlierDocker(Node node) => !SkepMark.IsOn(node)
        && int.TryParse(node.Description?.Engine?.EngineVersion.Split('.')[0], CultureInfo.InvariantCulture, out int major)
        && major < FirstDockerWithPrivileges;

    private HostAccess MissingOn(Node node) => Access == HostAccess.None ? Access : Access & ~AllowedHostAccess.Of(node);
}

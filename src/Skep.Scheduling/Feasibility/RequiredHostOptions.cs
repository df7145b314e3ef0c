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

    /// <summary>One of its options that Podman does not support, or null.</summary>
    internal string? DockerOption { get; init; }

    /// <summary>The requirements of a task; null if it has none.</summary>
    public static RequiredHostOptions? Of(SwarmTask task)
    {
        var labels = SkepLabels.Of(task);
        (HostAccess access, ServiceLabel? inactive) = (labels.HostAccess, labels.InactiveHostOption);

        // A service of an earlier release has no record of admission, and keeps its nodes.
        bool needsDocker25 = LabelLevel.Of(task.SpecVersion) > 0 && HostOptions.NeedsDocker25(task.Spec);
        string? dockerOption = PodmanSupport.FindUnsupported(task);
        bool needsNothing = access == HostAccess.None && inactive is null && !needsDocker25 && dockerOption is null;
        return needsNothing ? null : new(access, inactive, needsDocker25) { DockerOption = dockerOption };
    }

    internal string Key => $"{(int)Access}{(Inactive is null ? "" : "I")}{(NeedsDocker25 ? "D" : "")}{DockerOption}";

    internal bool AreMetBy(Node node) =>
        Inactive is null && !IsRejectedByPodman(node) && MissingOn(node) == HostAccess.None && !(NeedsDocker25 && IsEarlierDocker(node));

    /// <summary>Describes why a node does not meet them.</summary>
    internal FeasibilityFailure Describe(Node node)
    {
        (string option, string required, string found) = MissingOn(node) switch
        {
            _ when Inactive is not null => ($"label {Inactive.Name}", "a spec that was admitted with the label", "it is not in effect"),
            _ when IsRejectedByPodman(node) => (DockerOption!, "Docker", "Podman, which does not support that"),
            HostAccess.None => (
                "security options",
                $"a Skep node, or Docker {FirstDockerWithPrivileges} or later",
                $"Docker {UserText.Short(node.Description?.Engine?.EngineVersion ?? "")}, which would ignore them"),
            var missing => (
                "host access",
                $"swarmd {AllowedHostAccess.Flag} {AllowedHostAccess.Format(Access)}",
                $"{AllowedHostAccess.Format(missing)} not allowed"),
        };
        return new(FeasibilityFilters.HostOptions, option, required, found);
    }

    /// <summary>How a node can meet them.</summary>
    internal string Remedy(Node node) => MissingOn(node) switch
    {
        _ when Inactive is not null =>
            $"A manager that does not support the label {Inactive.Name} stored it. Upgrade all managers and update the service with "
                + "--force, or remove the label.",
        _ when IsRejectedByPodman(node) => $"Add a node with Docker, or remove the {DockerOption} from the service.",
        HostAccess.None => "Upgrade the Docker Engine, add a Skep node, or remove the security options.",
        _ => $"Restart swarmd on a node with {AllowedHostAccess.Flag} {AllowedHostAccess.Format(Access | AllowedHostAccess.Of(node))}, "
            + "or remove the option from the service.",
    };

    private bool IsRejectedByPodman(Node node) =>
        DockerOption is not null && node.Description?.Engine?.Labels.ContainsKey(NodeTraits.PodmanLabel) == true;

    private static bool IsEarlierDocker(Node node) => !SkepMark.IsOn(node)
        && int.TryParse(node.Description?.Engine?.EngineVersion.Split('.')[0], CultureInfo.InvariantCulture, out int major)
        && major < FirstDockerWithPrivileges;

    private HostAccess MissingOn(Node node) => Access == HostAccess.None ? Access : Access & ~AllowedHostAccess.Of(node);
}

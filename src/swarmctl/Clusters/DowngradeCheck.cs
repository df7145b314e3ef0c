using System.Text.RegularExpressions;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs;
using Skep.Specs.Labels;
using Swarmctl.Output;

namespace Swarmctl.Clusters;

/// <summary>Refuses a release that would start services without the data to which they are pinned. Pure.</summary>
internal static partial class DowngradeCheck
{
    /// <summary>The first format of the store that such a release cannot read.</summary>
    public const int FinalizedFormat = 3;

    private const string NotOn030 = $"engine.labels.{SkepMark.EngineLabel}!=0.3.0";
    private const int MaxShown = 10;
    private const int LevelOfEarlierRelease = 2;

    /// <summary>Whether the package's file name, such as skep_0.3.0_amd64.deb, is that of such a release.</summary>
    public static bool IgnoresPins(string path) =>
        PackageName().Match(Path.GetFileName(path)) is { Success: true } name && !Feature.FoundData.IsIn(name.Groups[1].Value);

    /// <returns>Null if no service depends on a pin.</returns>
    public static string? WhyRefused(IEnumerable<Service> services)
    {
        List<string> fixes = [.. services.Select(static service => service.Spec).SelectMany(FixesFor).Order(StringComparer.Ordinal)];
        if (fixes.Count == 0)
        {
            return null;
        }
        string more = fixes.Count > MaxShown ? $"\n  and {fixes.Count - MaxShown} more" : "";
        return "that release would restart services without their data, because it ignores their pins. Change them first, in their "
            + $"compose files too, or mark caches with the label {SkepLabels.Volumes.Name}={SkepLabels.PerNode}:\n  "
            + string.Join("\n  ", fixes.Take(MaxShown)) + more;
    }

    /// <returns>Null if no service has a setting that the release would ignore.</returns>
    public static string? WhyUnsupported(IEnumerable<Service> services)
    {
        List<string> names =
        [
            .. services.Select(static service => service.Spec)
                .Where(static spec => FixedAddresses.Of(spec).Any() || spec.Task.Placement?.Constraints.Contains(NotOn030) == true
                    || SkepLabels.GrantedBy(spec).Any(static granted => granted.Label.Level > LevelOfEarlierRelease))
                .Select(static spec => spec.Annotations.Name).Order(StringComparer.Ordinal),
        ];
        return names.Count == 0 ? null
            : "that release would run services without their fixed addresses, shared networks, pull policy or host options, and cannot "
                + $"run new pipelines. Remove these settings first from {UserText.List(names)}";
    }

    private static IEnumerable<string> FixesFor(ServiceSpec spec)
    {
        string update = $"swarmctl service update {spec.Annotations.Name}";
        foreach (KeptVolume kept in ImageVolumes.Of(spec))
        {
            // Otherwise all replicas would write to it.
            string replicas = NamedVolumes.HasOneTask(spec) ? "" : " --replicas 1";
            yield return OneLine.Of($"{update}{replicas} --mount-add type=volume,source={kept.Name},target={kept.Path}");
        }
        if (HostBinds.NodeOf(spec) is { } nodeId && !(spec.Task.Placement?.Constraints ?? []).Any(OneNode().IsMatch))
        {
            yield return $"{update} --constraint-add node.id=={nodeId}";
        }
    }

    [GeneratedRegex(@"^skep[_-](\d+\.\d+\.\d+)")]
    private static partial Regex PackageName();

    [GeneratedRegex(@"^\s*node\.(id|hostname)\s*==", RegexOptions.IgnoreCase)]
    private static partial Regex OneNode();
}

using Docker.Swarmkit.V1;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Routes;
using Skep.V1;

namespace Skep.Manager.StackBackups;

/// <summary>Lists what a stack needs from its cluster, and no backup brings. Pure.</summary>
internal static class RestoreNeeds
{
    /// <param name="directories">The paths that the backup has.</param>
    public static List<string> Of(StackSpec stack, IEnumerable<string> directories)
    {
        List<string> restored = [.. directories.Where(static path => path.Length > 0)];
        List<ServiceSpec> specs = [.. stack.Services.Select(static service => service.Spec)];
        IEnumerable<string> images = specs.Select(static spec => spec.Task?.Container?.Image).OfType<string>()
            .Where(static image => !ClusterImage.Is(image));
        IEnumerable<string> networks = specs.SelectMany(SpecReferences.NetworksOf).Select(static attachment => attachment.Target)
            .Except([.. stack.Networks.Select(static n =>
                n.Annotations.Name), EngineNetworks.Host, EngineNetworks.Bridge, EngineNetworks.None]);
        IEnumerable<string> secrets = specs.SelectMany(static spec => SpecReferences.SecretsOf(spec.Task)).Select(static s => s.Name)
            .Except(stack.Secrets.Select(static s => s.Annotations.Name));
        IEnumerable<string> configs = specs.SelectMany(static spec => SpecReferences.ConfigsOf(spec.Task)).Select(static c => c.Name)
            .Except(stack.Configs.Select(static c => c.Annotations.Name));
        IEnumerable<string> paths = specs.SelectMany(static spec => spec.Task?.Container?.Mounts ?? [])
            .Where(static mount => mount.Type == Mount.Types.Type.Bind).Select(static mount => mount.Source)
            .Where(path => !restored.Exists(directory => HostBinds.IsWithin(path.TrimEnd('/'), directory)));
        return
        [
            .. Each("registry image", images), .. Each("swarmd flag", FlagsFor(stack, specs)), .. Each("external network", networks),
            .. Each("external secret", secrets), .. Each("external config", configs), .. Each("host path", paths),
        ];
    }

    private static IEnumerable<string> Each(string kind, IEnumerable<string> names) =>
        names.Distinct().Order(StringComparer.Ordinal).Select(name => $"{kind} {name}");

    private static List<string> FlagsFor(StackSpec stack, List<ServiceSpec> specs)
    {
        List<string> flags = [.. specs.SelectMany(static spec => SkepLabels.Requested(spec).Used).Select(static used => $"--{used.Name}")];
        if (stack.Topics.Count > 0)
        {
            flags.Add("--streams");
        }
        if (specs.Exists(ServiceRoutes.MayHave))
        {
            flags.Add("--router-http, or --router-https");
        }
        HostAccess access = specs.Aggregate(HostAccess.None, static (all, spec) => all | SkepLabels.Requested(spec).HostAccess);
        if (access != HostAccess.None)
        {
            flags.Add($"{AllowedHostAccess.Flag} {AllowedHostAccess.Format(access)}");
        }
        return flags;
    }
}

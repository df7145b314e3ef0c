using Docker.Swarmkit.V1;
using Grpc.Core;
using static Skep.Api.UserText;

namespace Skep.Specs.Validation;

/// <summary>Validates mounts: each needs a different, absolute target.</summary>
internal static class MountRules
{
    /// <summary>Checks the mounts of a task.</summary>
    public static void Check(IReadOnlyCollection<Mount> mounts, SpecErrors errors)
    {
        var targets = new HashSet<string>(StringComparer.Ordinal);
        foreach ((Mount mount, SpecErrors at) in errors.Each("mounts", mounts))
        {
            at.CheckKnown(mount.Type, "type", "ContainerSpec: mount type");
            at.CheckKnown(mount.Consistency, "consistency", "ContainerSpec: mount consistency");
            at.AddIf(!targets.Add(mount.Target), "target", $"ContainerSpec: duplicate mount point: {mount.Target}");
            if (mount.Type != Mount.Types.Type.Npipe && !IsAbsolute(mount.Target))
            {
                at.Add("target", $"ContainerSpec: invalid mount target, must be an absolute path: {Quote(mount.Target)}");
            }
            CheckSource(mount, at);
        }
    }

    private static void CheckSource(Mount mount, SpecErrors errors)
    {
        switch (mount.Type)
        {
            case Mount.Types.Type.Bind when !IsAbsolute(mount.Source):
                errors.Add("source", $"ContainerSpec: invalid bind mount source, must be an absolute path: {Quote(mount.Source)}");
                break;
            case Mount.Types.Type.Tmpfs when mount.Source.Length > 0:
                errors.Add("source", $"ContainerSpec: invalid tmpfs source, source must be empty: {Quote(mount.Source)}");
                break;
            case Mount.Types.Type.Tmpfs when mount.TmpfsOptions?.SizeBytes < 0:
                errors.Add(
                    "tmpfs_options.size_bytes", $"ContainerSpec: tmpfs size {mount.TmpfsOptions.SizeBytes} of {mount.Target} is negative");
                break;
            case Mount.Types.Type.Cluster:
                errors.Add(
                    "type",
                    $"ContainerSpec: mount {mount.Target} is a cluster volume, and cluster (CSI) volumes are not supported; use a "
                    + "named volume or a bind mount",
                    StatusCode.Unimplemented);
                break;
        }
    }

    private static bool IsAbsolute(string path) =>
        path.StartsWith('/')
        || path.StartsWith("{{", StringComparison.Ordinal)
        || (path.Length > 2 && char.IsAsciiLetter(path[0]) && path[1] == ':' && path[2] is '\\' or '/');
}

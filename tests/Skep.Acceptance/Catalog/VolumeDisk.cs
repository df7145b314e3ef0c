using Skep.Acceptance.Networks;
using Skep.TestEngine;

namespace Skep.Acceptance.Catalog;

/// <summary>A small disk for the volumes of a node.</summary>
internal static class VolumeDisk
{
    public static Task MountAsync(LanNode node) => RunAsync(node, "mount -t tmpfs -o size=600m tmpfs $0");

    public static Task FillAsync(LanNode node) => RunAsync(node, "cat /dev/zero >$0/filler || true");

    /// <summary>Leaves less than a healthy member needs, but enough for small writes.</summary>
    public static Task AlmostFillAsync(LanNode node) => RunAsync(node, "cat /dev/zero >$0/filler; truncate --size -24M $0/filler");

    public static Task FreeAsync(LanNode node) => RunAsync(node, "rm $0/filler");

    private static Task<string> RunAsync(LanNode node, string script) =>
        Tool.OutputAsync([.. node.Machine.Wrapper, "sh", "-c", script, Path.Combine(node.Machine.Engine.Directory, "data/volumes")]);
}

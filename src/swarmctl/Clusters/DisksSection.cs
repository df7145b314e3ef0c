using Grpc.Core;
using Skep.Api;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Sketches;

namespace Swarmctl.Clusters;

/// <summary>The part of <c>cluster status</c> about disks that are nearly full.</summary>
internal static class DisksSection
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <returns>null if there are none, or if no leader knows of them.</returns>
    public static async Task<FullDisks?> ReadAsync(Session s, ManagersStatus status, CancellationToken ct)
    {
        if (status.MayBeStale || !status.HasQuorum)
        {
            return null;
        }
        try
        {
            FullDisks full = await new NodeHealth.NodeHealthClient(s.Connection.Invoker)
                .ListFullDisksAsync(new(), deadline: DateTime.UtcNow + Timeout, cancellationToken: ct);
            return full.Total > 0 ? full : null;
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unimplemented)
        {
            // The leader runs an earlier version.
            return null;
        }
        catch (RpcException e) when (!ct.IsCancellationRequested)
        {
            string reason = e.StatusCode == StatusCode.DeadlineExceeded ? "the request timed out" : e.Status.Detail;
            s.Around.Warn($"the state of the nodes' disks is unknown: {reason}");
            return null;
        }
    }

    public static void Write(TextWriter output, FullDisks? full)
    {
        if (full is null)
        {
            return;
        }
        output.WriteLine();
        output.WriteLine($"Disks: {full.Total} nearly full");
        foreach (FullDisk disk in full.Disks)
        {
            output.WriteLine(KeyText.Printable($"  {(disk.Hostname.Length > 0 ? disk.Hostname : disk.NodeId)}: {disk.Text}"));
        }
        if (full.Total > full.Disks.Count)
        {
            output.WriteLine($"  and {UserText.Count(full.Total - full.Disks.Count, "other disk")}; see swarmctl node inspect NODE");
        }
    }
}

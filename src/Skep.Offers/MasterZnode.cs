using System.Text;
using Microsoft.Extensions.Logging;
using Skep.Coordination.Client;
using Skep.Jute;
using Skep.Manager.Loops;
using Skep.Mesos;
using Skep.Offers.Core;

namespace Skep.Offers;

/// <summary>
/// Publishes the leader's address for frameworks that know only <c>zk://…/mesos</c>. They take the ephemeral znode
/// <c>json.info_NUMBER</c> with the lowest number for the leader.
/// </summary>
internal sealed class MasterZnode(Func<CoordinationClientOptions> options, Func<MasterInfo?> master, TimeProvider time, ILogger logger)
    : ManagerLoop(time, logger)
{
    private const string Directory = OffersOptions.MasterDirectory;
    private const string Prefix = "json.info_";

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(2);

    protected override async Task RunAsync(CancellationToken ct)
    {
        for (string? logged = null; ;)
        {
            try
            {
                await using CoordinationClient client = await CoordinationClient.ConnectAsync(options(), ct);
                while (true)
                {
                    MasterInfo? info = master();
                    if (info is not null)
                    {
                        await PublishAsync(client, info, ct);
                        logged = null;
                    }
                    await Task.Delay(info is null ? Pause : CheckInterval, Time, ct);
                }
            }
            catch (Exception e) when (e is CoordinationException or TimeoutException)
            {
                if (logged is null)
                {
                    Logger.NotPublished(logged = e.Message);
                }
            }
            await Task.Delay(Pause, Time, ct);
        }
    }

    // The znode of a killed leader would stay until its session ends. Those of other masters, such as Mesos's own, are left alone.
    private static async Task PublishAsync(CoordinationClient client, MasterInfo info, CancellationToken ct)
    {
        if (await client.ExistsAsync(Directory, ct) is null)
        {
            await client.CreateAsync(Directory, ct: ct);
        }
        byte[] own = MesosCodec.Json.Write(info);
        byte[] ofCluster = Encoding.ASCII.GetBytes($"{{\"id\":\"{info.Id[..OffersService.ClusterPrefixLength]}-");
        bool isPublished = false;
        NodeChildren all = await client.GetChildrenAsync(Directory, ct);
        foreach (
            string path in all.Children.Where(static n => n.StartsWith(Prefix, StringComparison.Ordinal)).Select(n => $"{Directory}/{n}"))
        {
            try
            {
                NodeData znode = await client.GetDataAsync(path, ct);
                if (znode.Stat.EphemeralOwner == client.SessionId && znode.Data.Span.SequenceEqual(own))
                {
                    isPublished = true;
                }
                else if (znode.Data.Span.StartsWith(ofCluster))
                {
                    await client.DeleteAsync(path, ct: ct);
                }
            }
            catch (CoordinationException e) when (e.ErrorCode is ErrorCode.NoNode or ErrorCode.NoAuth)
            {
                // It has just ended, or is not this cluster's.
            }
        }
        if (!isPublished)
        {
            await client.CreateAsync($"{Directory}/{Prefix}", own, CreateMode.EphemeralSequential, Acls.ReadOnly, ct: ct);
        }
    }
}

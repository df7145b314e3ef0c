using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Skep.Manager.Loops;
using Skep.Store;

namespace Skep.Node.Gossip;

/// <summary>
/// Lets the cluster's Docker Engines discover each other. Engines gossip about overlay networks, and use the managers' addresses as seeds,
/// because Docker's managers are engines too. A Skep manager does not gossip: it relays the connection to another engine, and the two then
/// know each other.
/// </summary>
/// <remarks>
/// It listens only while the cluster has engines and none runs on this machine. A local engine needs the port itself, and is found
/// directly.
/// </remarks>
internal sealed partial class GossipRelay(
    ClusterStore store, IPEndPoint listener, TimeProvider time, ILogger<GossipRelay> logger) : ManagerLoop(time, logger)
{
    /// <summary>The gossip port of all engines, TCP and UDP.</summary>
    public const int Port = 7946;

    private static readonly TimeSpan RetryPause = TimeSpan.FromMinutes(1);

    /// <summary>Returns this machine's addresses.</summary>
    public Func<IReadOnlySet<IPAddress>> OwnAddresses { get; init; } = AddressesOfThisMachine;

    protected override async Task RunAsync(CancellationToken ct)
    {
        (EngineAddresses engines, StoreSubscription subscription) = store.ReadAndSubscribe(EngineAddresses.From);
        subscription.Filter = static change => change.Object is Docker.Swarmkit.V1.Node;
        using (subscription)
        {
            GossipConnections? open = null;
            bool said = false;
            try
            {
                while (true)
                {
                    bool wanted = engines.AreAllElsewhere(OwnAddresses());
                    if (!wanted && open is not null)
                    {
                        await open.DisposeAsync();
                        open = null;
                        LogClosed(Logger, listener);
                    }
                    else if (wanted && open is null)
                    {
                        open = Open(engines, ref said);
                    }
                    await ChangeAsync(engines, subscription, retry: wanted && open is null, ct);
                }
            }
            finally
            {
                if (open is not null)
                {
                    await open.DisposeAsync();
                }
            }
        }
    }

    // Wait until an engine joins, leaves or moves, or the port may be free.
    private async Task ChangeAsync(EngineAddresses engines, StoreSubscription subscription, bool retry, CancellationToken ct)
    {
        using var timeout = new CancellationTokenSource(retry ? RetryPause : Timeout.InfiniteTimeSpan, Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, timeout.Token);
        try
        {
            await foreach (StoreCommit commit in subscription.Commits.ReadAllAsync(either.Token))
            {
                if (commit.Changes.Aggregate(false, (changed, change) => engines.Note(change) || changed))
                {
                    return;
                }
            }
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            // Time to try again.
        }
    }

    private GossipConnections? Open(EngineAddresses engines, ref bool said)
    {
        try
        {
            var connections = new GossipConnections(engines, listener, Time, Logger);
            LogOpened(Logger, listener);
            said = false;
            return connections;
        }
        catch (SocketException e)
        {
            if (!said)
            {
                LogTaken(Logger, listener, e.Message);
                said = true;
            }
            return null;
        }
    }

    private static HashSet<IPAddress> AddressesOfThisMachine() =>
        [.. Addresses.MachineInterfaces.List().Where(static i => !Addresses.LinkNames.IsSkeps(i.Name))
            .SelectMany(static i => i.GetIPProperties().UnicastAddresses).Select(static a => a.Address)];

    [LoggerMessage(
        EventId = 2251,
        Level = LogLevel.Information,
        Message = "Relaying gossip between Docker Engines on {Listener}")]
    private static partial void LogOpened(ILogger logger, IPEndPoint listener);

    [LoggerMessage(
        EventId = 2252,
        Level = LogLevel.Information,
        Message = "Stopped relaying gossip on {Listener}: no Docker Engine needs the relay, or an engine on this machine needs the port")]
    private static partial void LogClosed(ILogger logger, IPEndPoint listener);

    [LoggerMessage(
        EventId = 2253,
        Level = LogLevel.Warning,
        Message = "Cannot relay gossip between Docker Engines: failed to listen on {Listener} ({Reason}); retrying. "
            + "Engines can also use another manager")]
    private static partial void LogTaken(ILogger logger, IPEndPoint listener, string reason);
}

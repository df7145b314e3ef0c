using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Skep.Manager.Loops;
using Skep.Store;

namespace Skep.Node.Gossip;

/// <summary>
/// Lets the cluster's Docker Engines find each other. Engines gossip among themselves about overlay networks, and look for the first
/// other one at the managers' addresses, where Docker's managers, being engines too, listen. A Skep manager has no part in that: it
/// hands the connection on to another engine, and from then on the two know each other.
/// </summary>
/// <remarks>
/// It listens only while the cluster has engines and none of them lives on this machine: that one needs the port itself, and is found
/// there without help.
/// </remarks>
internal sealed partial class GossipRelay(
    ClusterStore store, IPEndPoint listener, TimeProvider time, ILogger<GossipRelay> logger) : ManagerLoop(time, logger)
{
    /// <summary>Where engines gossip, TCP and UDP; they all have the same port.</summary>
    public const int Port = 7946;

    private static readonly TimeSpan RetryPause = TimeSpan.FromMinutes(1);

    /// <summary>Tells the addresses of this machine.</summary>
    public Func<IReadOnlySet<IPAddress>> OwnAddresses { get; init; } = AddressesOfThisMachine;

    protected override async Task RunAsync(CancellationToken ct)
    {
        (EngineAddresses engines, StoreSubscription subscription) = store.ReadAndSubscribe(EngineAddresses.From);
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

    // Until an engine came, went or moved, or the port may be free by now.
    private async Task ChangeAsync(EngineAddresses engines, StoreSubscription subscription, bool retry, CancellationToken ct)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(ct);
        using ITimer? timer = retry ? Time.CreateTimer(
            static source => ((CancellationTokenSource)source!).Cancel(), timeout, RetryPause, Timeout.InfiniteTimeSpan) : null;
        try
        {
            for (bool changed = false; !changed;)
            {
                StoreCommit commit = await subscription.Commits.ReadAsync(timeout.Token);
                foreach (StoreChange change in commit.Changes)
                {
                    changed |= engines.Note(change);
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
        [.. NetworkInterface.GetAllNetworkInterfaces().SelectMany(static i => i.GetIPProperties().UnicastAddresses).Select(
            static a => a.Address)];

    [LoggerMessage(
        EventId = 2251,
        Level = LogLevel.Information,
        Message = "Docker Engines of the cluster find each other by this manager's {Listener}")]
    private static partial void LogOpened(ILogger logger, IPEndPoint listener);

    [LoggerMessage(
        EventId = 2252,
        Level = LogLevel.Information,
        Message = "This manager's {Listener} is free again: no Docker Engine of the cluster needs it, or one on this "
            + "machine has to have it")]
    private static partial void LogClosed(ILogger logger, IPEndPoint listener);

    [LoggerMessage(
        EventId = 2253,
        Level = LogLevel.Warning,
        Message = "This manager cannot help Docker Engines of the cluster to find each other: it cannot listen on {Listener} ({Reason}) "
            + "and tries again. Another manager's address serves them as well")]
    private static partial void LogTaken(ILogger logger, IPEndPoint listener, string reason);
}

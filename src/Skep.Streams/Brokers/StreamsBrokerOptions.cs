using System.Net;
using System.Net.Security;
using Grpc.Core;

namespace Skep.Streams.Brokers;

/// <summary>The settings of a broker.</summary>
public sealed record StreamsBrokerOptions
{
    /// <summary>The directory for records.</summary>
    public required string Directory { get; init; }

    /// <summary>Where clients are served.</summary>
    public required IPEndPoint Listen { get; init; }

    /// <summary>The host by which clients on other machines reach this broker; null if only this machine's can.</summary>
    public string? AdvertisedHost { get; init; }

    /// <summary>The port by which they reach it; null for the one that it listens on.</summary>
    public int? AdvertisedPort { get; init; }

    /// <summary>Whether the operator chose <see cref="AdvertisedHost"/>, so it also holds for clients that connect here first.</summary>
    public bool IsAdvertisedExplicitly { get; init; }

    /// <summary>Where other brokers are served.</summary>
    public required IPEndPoint ListenPeers { get; init; }

    /// <summary>The host by which other brokers reach this one.</summary>
    public required string PeersHost { get; init; }

    /// <summary>The broker's rack, so that replicas are spread over racks; empty if there is only one.</summary>
    public string Rack { get; init; } = "";

    /// <summary>How fast partitions that move to this broker are copied, all together.</summary>
    public long MoveBytesPerSecond { get; init; } = 50 * 1024 * 1024;

    /// <summary>How fast the logs are read in the background to find corruption; 0 for not at all.</summary>
    public long ScrubBytesPerSecond { get; init; } = 16 * 1024 * 1024;

    /// <summary>How fast compaction reads and writes, both together.</summary>
    public long CompactionBytesPerSecond { get; init; } = 32 * 1024 * 1024;

    /// <summary>The keys that one round of compaction maps.</summary>
    internal int MaxCompactionKeys { get; init; } = Compaction.KeyMap.DefaultCapacity;

    /// <summary>A simulated disk in place of <see cref="Directory"/>.</summary>
    internal Linux.IDisk? Disk { get; init; }

    /// <summary>How the simulated disk is measured and written.</summary>
    internal Storage.StorageOptions? Storage { get; init; }

    /// <summary>The TLS options for client connections, by the local address that they arrive on; null for plaintext.</summary>
    public Func<IPAddress, SslServerAuthenticationOptions>? Tls { get; init; }

    /// <summary>Whether clients must log in, or present a certificate with a user's name.</summary>
    public bool MustLogIn { get; init; }

    /// <summary>
    /// Connects to a manager, and returns the channel to dispose of. The argument is whether the last connection worked; if not, it picks
    /// another manager.
    /// </summary>
    public required Func<bool, (CallInvoker Invoker, IDisposable Channel)> ConnectManagers { get; init; }

    /// <summary>Connects to the broker on a node, and verifies its identity.</summary>
    public required Func<string, string, CancellationToken, Task<Stream>> DialPeer { get; init; }

    /// <summary>Verifies that a connection is from a node of the cluster, and returns which one.</summary>
    public required Func<Stream, CancellationToken, Task<(Stream Stream, string NodeId)>> AcceptPeer { get; init; }
}

using System.Net;
using System.Net.Security;
using Grpc.Core;

namespace Skep.Streams.Brokers;

/// <summary>How a node is a broker.</summary>
public sealed record StreamsBrokerOptions
{
    /// <summary>The folder for records.</summary>
    public required string Directory { get; init; }

    /// <summary>Where clients are served.</summary>
    public required IPEndPoint Listen { get; init; }

    /// <summary>The host by which clients on other machines reach this broker; null where only this machine's can.</summary>
    public string? AdvertisedHost { get; init; }

    /// <summary>The port by which they reach it; null for the one that it listens on.</summary>
    public int? AdvertisedPort { get; init; }

    /// <summary>Whether the operator chose <see cref="AdvertisedHost"/>, so it also holds for clients that connect here first.</summary>
    public bool IsAdvertisedExplicitly { get; init; }

    /// <summary>Where other brokers are served.</summary>
    public required IPEndPoint ListenPeers { get; init; }

    /// <summary>The host by which other brokers reach this one.</summary>
    public required string PeersHost { get; init; }

    /// <summary>The place of the machine, so that copies are spread over several; empty if there is only one.</summary>
    public string Rack { get; init; } = "";

    /// <summary>How fast partitions that move to this broker are copied, all together.</summary>
    public long MoveBytesPerSecond { get; init; } = 50 * 1024 * 1024;

    /// <summary>How fast the logs are read in the background to find corruption; 0 for not at all.</summary>
    public long ScrubBytesPerSecond { get; init; } = 16 * 1024 * 1024;

    /// <summary>A simulated disk in place of <see cref="Directory"/>.</summary>
    internal Linux.IDisk? Disk { get; init; }

    /// <summary>How the simulated disk is measured and written.</summary>
    internal Storage.StorageOptions? Storage { get; init; }

    /// <summary>How clients' connections are secured, by this machine's address that they came to; null for not at all.</summary>
    public Func<IPAddress, SslServerAuthenticationOptions>? Tls { get; init; }

    /// <summary>Whether clients must log in, or show a certificate with a user's name.</summary>
    public bool MustLogIn { get; init; }

    /// <summary>
    /// Connects to a manager, with what is to be disposed of afterwards. It gets whether the last connection was good, and chooses another
    /// manager if not.
    /// </summary>
    public required Func<bool, (CallInvoker Invoker, IDisposable Channel)> ConnectManagers { get; init; }

    /// <summary>Connects to the broker on a node, by its address, and makes sure of who it is.</summary>
    public required Func<string, string, CancellationToken, Task<Stream>> DialPeer { get; init; }

    /// <summary>Makes sure that a connection is another broker's.</summary>
    public required Func<Stream, CancellationToken, Task<Stream>> AcceptPeer { get; init; }
}

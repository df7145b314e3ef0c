using System.Net;
using System.Net.Security;
using Skep.Coordination.Client;
using Skep.V1;

namespace Skep.Offers;

/// <summary>How a manager serves frameworks.</summary>
public sealed record OffersOptions
{
    /// <summary>The znode below which frameworks look for the leader.</summary>
    public const string MasterDirectory = "/mesos";

    public required string ClusterId { get; init; }

    /// <summary>Where it listens; null if nowhere.</summary>
    public IPEndPoint? Listen { get; init; }

    /// <summary>The name or address by which frameworks reach it.</summary>
    public string Host { get; init; } = "127.0.0.1";

    /// <summary>How a connection to an address of this machine is encrypted; null for no TLS.</summary>
    public Func<IPAddress, SslServerAuthenticationOptions>? Tls { get; init; }

    /// <summary>Whether containers of frameworks may run as root.</summary>
    public bool AllowsRoot { get; init; }

    /// <summary>Returns the current leader.</summary>
    public required Func<OffersLeader> Leader { get; init; }

    /// <summary>Checks a name and a password from an address, and throws an <c>RpcException</c> if they are wrong.</summary>
    public required Func<string, string, string, Task<Person>> LogIn { get; init; }

    /// <summary>Returns whether a user of the cluster has a role below that of its administrator.</summary>
    public required Func<bool> HasRestrictedUsers { get; init; }

    /// <summary>How it reaches its own coordination service, to publish the leader's address; null if it has none.</summary>
    public Func<CoordinationClientOptions>? Coordination { get; init; }

    internal bool IsLoopback => Listen is not null && IPAddress.IsLoopback(Listen.Address);

    /// <summary>
    /// Whether every request needs a login. The loopback is trusted only while all tasks are administrators' tasks. The peer's user id
    /// would not distinguish a task from the operator: agents run as root, and relay published ports to any port of the loopback.
    /// </summary>
    internal bool RequiresLogin() => !IsLoopback || HasRestrictedUsers();
}

/// <summary>Who leads, as one manager knows it.</summary>
/// <param name="IsSelf">Whether that manager does.</param>
/// <param name="Address">Otherwise, host:port where the leader serves frameworks; null if there is none.</param>
/// <param name="WhyNone">Why there is none.</param>
public sealed record OffersLeader(bool IsSelf, string? Address = null, string WhyNone = "");

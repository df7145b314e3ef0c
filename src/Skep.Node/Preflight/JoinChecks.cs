using Skep.Identity.Tokens;

namespace Skep.Node.Preflight;

/// <summary>Checks that the manager to join responds, belongs to the token's cluster, and has the same time.</summary>
internal static class JoinChecks
{
    public const string JoinName = "join";
    public const string ClockName = "clock";

    // Responses have a resolution of one second, plus their latency.
    private static readonly TimeSpan MaxClockDifference = TimeSpan.FromMinutes(1);

    /// <param name="address">The join address; null if there is none.</param>
    /// <param name="token">The join token; null for none.</param>
    /// <param name="isMember">Whether the node is already in a cluster.</param>
    public static CheckResult Join(string? address, ManagerResponse response, JoinToken? token, bool isMember)
    {
        CheckResult Error(string text) => new(JoinName, CheckLevel.Error, text);
        if (address is null || isMember)
        {
            return new(JoinName, CheckLevel.Ok, isMember ? "not needed: already in a cluster" : "not needed: no --join-addr");
        }
        int port = address.LastIndexOf(':') + 1;
        return response.Kind switch
        {
            ManagerResponseKind.UnknownName => Error(
                $"cannot resolve {address[..(port - 1)]}. Check the name, or use an IP address"),
            ManagerResponseKind.NoRoute => Error(
                $"no route to {address}. Check the address, and that this machine is on the manager's network (see ip route)"),
            ManagerResponseKind.Refused => Error(
                $"{address} refuses connections. Check that swarmd runs there as a manager: run swarmctl node ls on that machine. "
                + $"If it does, a firewall rejects TCP port {address[port..]}"),
            ManagerResponseKind.Rejected => Error(
                $"a firewall rejects connections to {address}, or that machine is down. With firewalld, run there: "
                + $"sudo firewall-cmd --permanent --add-port={address[port..]}/tcp && sudo firewall-cmd --reload"),
            ManagerResponseKind.NoResponse => Error(
                $"{address} does not respond. Check that the machine is up and that its firewall allows TCP port {address[port..]}"),
            ManagerResponseKind.AnotherProgram => Error(
                $"the server at {address} is not swarmd. swarmctl node ls on that machine shows where its managers listen"),
            ManagerResponseKind.Silent => new(
                JoinName,
                CheckLevel.Warning,
                $"{address} accepts connections but does not respond. It may not be swarmd: swarmctl node ls on that machine shows "
                + "where its managers listen"),
            ManagerResponseKind.Manager when token is not null && !token.RootDigest.AsSpan().SequenceEqual(response.RootDigest) => Error(
                $"{address} is not in the token's cluster. swarmctl cluster inspect default on that machine shows its tokens"),
            _ => new(
                JoinName, CheckLevel.Ok, $"a manager responds at {address}" + (token is null ? "" : ", and the token matches its cluster")),
        };
    }

    /// <param name="response">The manager's response, with its time if it is a Skep manager.</param>
    public static CheckResult Clock(ManagerResponse response) => response.ClockDifference switch
    {
        null => new(ClockName, CheckLevel.Ok, "unknown: no manager reported its time"),
        { } ahead when ahead.Duration() > MaxClockDifference => new(
            ClockName,
            CheckLevel.Warning,
            $"this machine's clock is {Describe(ahead.Duration())} {(ahead > TimeSpan.Zero ? "ahead of" : "behind")} the manager's, so "
            + $"certificates appear {(ahead > TimeSpan.Zero ? "expired" : "not yet valid")}. To fix it: sudo timedatectl set-ntp true"),
        _ => new(ClockName, CheckLevel.Ok, "in sync with the manager"),
    };

    private static string Describe(TimeSpan time) =>
        time.TotalHours < 2 ? $"{time.TotalMinutes:0} minutes"
        : time.TotalDays < 2 ? $"{time.TotalHours:0} hours"
        : $"{time.TotalDays:0} days";
}

/// <summary>The result of probing a manager's address.</summary>
/// <param name="RootDigest">Of a manager: SHA-256 of its cluster's root CA.</param>
/// <param name="ClockDifference">How far this machine's clock is ahead of the manager's; null if it did not report its time.</param>
internal sealed record ManagerResponse(ManagerResponseKind Kind, byte[]? RootDigest = null, TimeSpan? ClockDifference = null);

/// <summary>What responds at a manager's address.</summary>
internal enum ManagerResponseKind
{
    NotProbed,
    UnknownName,
    NoRoute,
    Refused,
    Rejected,
    NoResponse,
    Silent,
    AnotherProgram,
    Manager,
}

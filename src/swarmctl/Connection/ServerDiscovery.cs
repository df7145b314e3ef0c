using System.CommandLine;
using System.Net;
using Grpc.Core;
using Skep.V1;

namespace Swarmctl.Connection;

/// <summary>The discovered servers for a command without <c>--server</c>.</summary>
/// <param name="Addresses">Their host:port, in the order in which to try them.</param>
/// <param name="Via">The machine from which ssh reaches them; null for this one.</param>
/// <param name="Origin">For error messages: where the addresses are from, in parentheses after a space.</param>
internal sealed record FoundServers(IReadOnlyList<string> Addresses, SshMachine? Via, string Origin);

/// <summary>Discovers the addresses of brokers and coordination servers through the manager's control socket.</summary>
internal static class ServerDiscovery
{
    // Longer than a manager waits for a leader before it responds with what it knows.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(8);

    /// <summary>The brokers; that of the manager's own node first, since a loopback address may be another machine's.</summary>
    /// <exception cref="UserException">The manager is on another machine, and cannot be reached.</exception>
    public static Task<FoundServers> FindBrokersAsync(ParseResult flags, string fallback, CancellationToken ct) => FindAsync(
        flags,
        fallback,
        async (control, token) =>
        {
            var client = new StreamsOverview.StreamsOverviewClient(control.Invoker);
            BrokerRow[] brokers =
                [.. (await client.BrokersAsync(new() { Limit = Skep.Api.Paging.MaxLimit }, cancellationToken: token)).Rows];
            string? node = brokers.All(b => b.Address == brokers[0].Address && IsLocal(b.Address))
                ? null
                : await ControlConnection.NodeIdAsync(control.Socket, token);
            IEnumerable<string> addresses =
                brokers.OrderBy(static b => !b.Alive).ThenBy(b => b.NodeId != node).Select(static b => b.Address);

            // An advertised address may not be reachable from the broker's own machine.
            return brokers.Any(b => b.NodeId == node && b.Alive && !IsLocal(b.Address))
                ? addresses.Append(fallback)
                : addresses;
        },
        ct);

    /// <summary>The coordination servers; those on the loopback first.</summary>
    /// <exception cref="UserException">The manager is on another machine, and cannot be reached.</exception>
    public static Task<FoundServers> FindCoordinationAsync(ParseResult flags, string fallback, CancellationToken ct) => FindAsync(
        flags,
        fallback,
        static async (control, token) =>
        {
            var client = new CoordinationOverview.CoordinationOverviewClient(control.Invoker);
            return (await client.StatusAsync(new(), cancellationToken: token)).Addresses.OrderBy(static a => !IsLocal(a));
        },
        ct);

    /// <summary>Whether an address is a loopback or wildcard address, which means something else on each machine.</summary>
    public static bool IsLocal(string address) =>
        address.StartsWith("localhost:", StringComparison.OrdinalIgnoreCase)
        || (IPEndPoint.TryParse(address, out IPEndPoint? point)
            && (IPAddress.IsLoopback(point.Address) || point.Address.Equals(IPAddress.Any) || point.Address.Equals(IPAddress.IPv6Any)));

    private static async Task<FoundServers> FindAsync(
        ParseResult flags, string fallback, Func<ControlConnection, CancellationToken, Task<IEnumerable<string>>> ask, CancellationToken ct)
    {
        var manager = ManagerAddress.Of(flags);
        string socket = manager.Socket;
        SshMachine? via = SshMachine.Parse(socket)?.Machine;
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(ct);
        timeout.CancelAfter(via is null ? Timeout : SshConnection.LoginTimeout);

        // Nothing tunnels to the machine of a console, so its loopback would be this machine's.
        bool isFarConsole = ConsoleHandler.IsFor(socket) && !(Uri.TryCreate(socket, UriKind.Absolute, out Uri? url) && url.IsLoopback);
        string reason;
        bool isFallbackUnexpected = false;
        try
        {
            // Stale addresses are good enough to try.
            using var control = new ControlConnection(manager, stale: static _ => { });
            string[] addresses = [.. (await ask(control, timeout.Token)).Where(address => !(isFarConsole && IsLocal(address))).Distinct()];
            if (addresses.Length > 0)
            {
                return new FoundServers(addresses, via, $" (discovered through {socket})");
            }
            reason = "lists no server";
        }
        catch (RpcException e) when (ControlConnection.WhyUnreachable(e, socket) is { } why)
        {
            // Never fall back to a local port for a remote cluster.
            reason = SshConnection.IsFor(socket)
                ? throw new UserException(ControlConnection.Unreachable(e, socket)!)
                : $"cannot be reached: {why}";

            // A worker has no socket at the usual path. With any other, the default port may belong to another cluster.
            isFallbackUnexpected = socket != GlobalFlags.UsualSocket;
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unimplemented)
        {
            reason = "does not support discovery";
        }
        catch (Exception e) when (e is RpcException or OperationCanceledException && !ct.IsCancellationRequested)
        {
            reason = timeout.IsCancellationRequested
                ? "does not respond"
                : $"returned an error: {(e as RpcException)?.Status.Detail ?? e.Message}";
            isFallbackUnexpected = true;
        }
        if (isFarConsole)
        {
            throw new UserException($"{socket} {reason}: specify the cluster's servers with --server");
        }
        if (isFallbackUnexpected)
        {
            ((CommandEnvironment)flags.InvocationConfiguration).Warn($"trying {fallback}, since {socket} {reason}");
        }
        return new FoundServers([fallback], via, $" (the default, since {socket} {reason})");
    }
}

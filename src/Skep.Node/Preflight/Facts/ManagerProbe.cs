using System.Net;
using System.Net.Sockets;
using Grpc.Core;
using Grpc.Net.Client;
using Skep.Identity.Certificates;
using Skep.Identity.Joining;
using Skep.Identity.Tls;

namespace Skep.Node.Preflight.Facts;

/// <summary>Probes a manager's address with a request that needs no authentication.</summary>
internal static class ManagerProbe
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(0.8);
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(1.4);

    /// <exception cref="FormatException">The address is not host:port.</exception>
    public static async Task<ManagerResponse> ProbeAsync(string address, TimeProvider time, CancellationToken ct)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(ct);
        timeout.CancelAfter(ResponseTimeout);
        return await WhyUnreachableAsync(ManagerChannel.ParseAddress(address), timeout.Token) is { } kind
            ? new ManagerResponse(kind)
            : await ProbeReachableAsync(address, time, timeout.Token);
    }

    private static async Task<ManagerResponseKind?> WhyUnreachableAsync(EndPoint address, CancellationToken ct)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(ct);
        timeout.CancelAfter(ConnectTimeout);
        try
        {
            using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(address, timeout.Token);
            return null;
        }
        catch (OperationCanceledException)
        {
            return ManagerResponseKind.NoResponse;
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode switch
            {
                SocketError.ConnectionRefused => ManagerResponseKind.Refused,
                SocketError.NetworkUnreachable => ManagerResponseKind.NoRoute,

                // ICMP's "prohibited", for IPv4 and IPv6. An absent host causes the first too, but usually after the timeout.
                SocketError.HostUnreachable or SocketError.AccessDenied => ManagerResponseKind.Rejected,
                SocketError.HostNotFound or SocketError.NoData or SocketError.TryAgain => ManagerResponseKind.UnknownName,
                _ => ManagerResponseKind.NoResponse,
            };
        }
    }

    private static async Task<ManagerResponse> ProbeReachableAsync(string address, TimeProvider time, CancellationToken ct)
    {
        using GrpcChannel channel = ManagerChannel.Unverified(address);
        try
        {
            (RootCa root, DateTimeOffset? managersTime) = await NodeCertificateClient.RequestRootAsync(channel, ct);
            return new ManagerResponse(ManagerResponseKind.Manager, root.Digest, time.GetUtcNow() - managersTime);
        }
        catch (Exception e) when (e is RpcException or OperationCanceledException && ct.IsCancellationRequested)
        {
            return new ManagerResponse(ManagerResponseKind.Silent);
        }
        catch (Exception e) when (e is RpcException or JoinRefusedException)
        {
            return new ManagerResponse(ManagerResponseKind.AnotherProgram);
        }
    }
}

using System.Net;
using System.Net.Sockets;
using Grpc.Core;
using Grpc.Net.Client;
using Skep.Identity.Certificates;
using Skep.Identity.Joining;
using Skep.Identity.Tls;

namespace Skep.Node.Preflight.Facts;

/// <summary>Finds out who answers at a manager's address, by a question that every manager answers to everybody.</summary>
internal static class ManagerProbe
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(0.8);
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(1.4);

    /// <exception cref="FormatException">The address is not host:port.</exception>
    public static async Task<ManagerAnswer> AskAsync(string address, TimeProvider time, CancellationToken ct)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(ct);
        timeout.CancelAfter(ResponseTimeout);
        return await WhyUnreachableAsync(ManagerChannel.ParseAddress(address), timeout.Token) is { } kind
            ? new ManagerAnswer(kind)
            : await AskReachableAsync(address, time, timeout.Token);
    }

    private static async Task<ManagerAnswerKind?> WhyUnreachableAsync(EndPoint address, CancellationToken ct)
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
            return ManagerAnswerKind.NoAnswer;
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode switch
            {
                SocketError.ConnectionRefused => ManagerAnswerKind.Refused,
                SocketError.NetworkUnreachable or SocketError.HostUnreachable => ManagerAnswerKind.NoRoute,
                SocketError.HostNotFound or SocketError.NoData or SocketError.TryAgain => ManagerAnswerKind.UnknownName,
                _ => ManagerAnswerKind.NoAnswer,
            };
        }
    }

    private static async Task<ManagerAnswer> AskReachableAsync(string address, TimeProvider time, CancellationToken ct)
    {
        using GrpcChannel channel = ManagerChannel.Unverified(address);
        try
        {
            (RootCa root, DateTimeOffset? managersTime) = await NodeCertificateClient.AskRootAsync(channel, ct);
            return new ManagerAnswer(ManagerAnswerKind.Manager, root.Digest, time.GetUtcNow() - managersTime);
        }
        catch (Exception e) when (e is RpcException or OperationCanceledException && ct.IsCancellationRequested)
        {
            return new ManagerAnswer(ManagerAnswerKind.Silent);
        }
        catch (Exception e) when (e is RpcException or JoinRefusedException)
        {
            return new ManagerAnswer(ManagerAnswerKind.AnotherProgram);
        }
    }
}

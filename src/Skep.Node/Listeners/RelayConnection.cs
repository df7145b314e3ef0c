using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Docker.Swarmkit.V1;
using Grpc.Core;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Skep.Api;
using Skep.Api.Calls;
using Skep.Identity.Authorization;
using Skep.Identity.Certificates;
using Skep.Identity.Tls;
using Skep.Linux;
using Skep.Networking.Model;
using Skep.Node.Relay;
using Skep.Specs.Labels;
using Skep.Store;

namespace Skep.Node.Listeners;

/// <summary>
/// Streams of nodes' relays on the remote port. A node's certificate alone opens no service: the node must also have a task whose label
/// <c>skep.uses</c> lists it, or one with <c>skep.engine-api</c>. Every manager decides from its own store, so no leader is needed.
/// </summary>
/// <param name="serve">Accepts or refuses an authorized stream, and serves it. It gets the client's address.</param>
/// <param name="serveEngineApi">The same for the read-only Engine API; null if the node serves none. A relay's credential never opens
/// it.</param>
/// <param name="streams">The open streams, closed when their node is removed.</param>
internal sealed class RelayConnection(
    Func<BuiltInService, Stream, IPEndPoint, CancellationToken, Task> serve,
    Func<Stream, CancellationToken, Task>? serveEngineApi,
    ServerTls tls,
    ClusterStore store,
    Func<ClusterMembership> cluster,
    ActiveStreams streams)
{
    private static readonly TimeSpan OpeningTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Goes after <c>UseHttps</c>. It passes other protocols on.</summary>
    public Func<ConnectionDelegate, ConnectionDelegate> Middleware() => next => connection =>
    {
        ReadOnlySpan<byte> protocol = (connection.Features.Get<ITlsApplicationProtocolFeature>()?.ApplicationProtocol ?? default).Span;
        if (protocol.SequenceEqual(RelayStream.CredentialProtocol.Protocol.Span))
        {
            return ServeCredentialAsync(connection);
        }
        return protocol.SequenceEqual(RelayStream.Protocol.Protocol.Span) ? ServeNodeAsync(connection) : next(connection);
    };

    // The client counts as its node, as behind NAT, so a node cannot claim an address. It never matches an ACL for the loopback.
    private static IPEndPoint AddressOf(ConnectionContext connection)
    {
        var node = (IPEndPoint)connection.RemoteEndPoint!;
        IPAddress address = node.Address.IsIPv4MappedToIPv6 ? node.Address.MapToIPv4() : node.Address;
        return new(IPAddress.IsLoopback(address) ? Reserved.BuiltInAddress : address, node.Port);
    }

    private async Task ServeCredentialAsync(ConnectionContext connection)
    {
        await using var stream = new DuplexPipeStream(connection.Transport);
        try
        {
            using var opening = new CancellationTokenSource(OpeningTimeout);
            using X509Certificate2 node = await tls.VerifyRelayAsync(stream, opening.Token);
            using IDisposable watch =
                tls.WatchPeer(node, () => connection.Abort(new("the root CA of its node's certificate was replaced")));
            await ServeAsync(connection, stream, CertificateFacts.Of(node), isDaemon: false);
        }
        catch (CertificateException e)
        {
            using var refusing = new CancellationTokenSource(OpeningTimeout);
            await RelayProtocol.RefuseAsync(stream, e.Message, refusing.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        catch (Exception e) when (e is OperationCanceledException or IOException)
        {
            // The client has sent no proof.
        }
    }

    private async Task ServeNodeAsync(ConnectionContext connection)
    {
        if (connection.Features.Get<ITlsConnectionFeature>()?.ClientCertificate is not { } certificate)
        {
            connection.Abort(new ConnectionAbortedException("a node's certificate is required"));
            return;
        }

        await using var stream = new DuplexPipeStream(connection.Transport);
        await ServeAsync(connection, stream, CertificateFacts.Of(certificate), isDaemon: true);
    }

    private async Task ServeAsync(ConnectionContext connection, Stream stream, CertificateFacts node, bool isDaemon)
    {
        Socket? socket = connection.Features.Get<IConnectionSocketFeature>()?.Socket;
        if (socket is not null)
        {
            SilentPeers.Fail(socket);
        }

        // Registered before the authorization, so that one of the two sees a removal in between.
        using ActiveStreams.IStream open = streams.Enter(node.CommonName);
        try
        {
            using var opening = CancellationTokenSource.CreateLinkedTokenSource(open.Removed);
            opening.CancelAfter(OpeningTimeout);
            (string name, string taskId) = await RelayProtocol.ReadRequestAsync(stream, opening.Token);

            // Kestrel runs this on a socket's event thread, which must not wait for the store.
            await Task.Yield();
            var service = BuiltInService.Named(name);
            string? refusal = service is not null ? WhyNot(node) ?? WhyNot(node, service, taskId)
                : name == RelayProtocol.EngineApi && isDaemon && serveEngineApi is not null ? WhyNot(node) ?? WhyNoEngineApi(node)
                : $"it does not know the service {UserText.Short(name)}";
            if (refusal is not null)
            {
                await RelayProtocol.RefuseAsync(stream, refusal, opening.Token);
                return;
            }

            // A client may pause reading.
            if (socket is not null)
            {
                SilentPeers.Tolerate(socket);
            }

            await (service is null ? serveEngineApi!(stream, open.Removed) : serve(service, stream, AddressOf(connection), open.Removed));
        }
        catch (Exception e) when (e is OperationCanceledException or IOException or SocketException or ObjectDisposedException)
        {
            // One side has closed the connection, or the node was removed.
        }
    }

    private string? WhyNot(CertificateFacts node)
    {
        try
        {
            _ = Authorizer.Authorize(node, [], NodeAccess.Nodes, cluster());
            return null;
        }
        catch (RpcException e)
        {
            return e.Status.Detail;
        }
    }

    private string? WhyNot(CertificateFacts node, BuiltInService service, string taskId) =>
        store.Read(view => view.Get<SwarmTask>(taskId)) is { Status.State: <= TaskState.Running } task && task.NodeId == node.CommonName
        && SkepLabels.Of(task).Used.Contains(service)
            ? null
            : $"it knows no running task {UserText.Short(taskId)} on this node whose label {SkepLabels.Uses.Name} lists {service.Name}";

    private string? WhyNoEngineApi(CertificateFacts node) => store.Read(view => view.TasksByNode(node.CommonName).Any(
        static task => task is { Status.State: <= TaskState.Running } && SkepLabels.Of(task)[SkepLabels.EngineApi] is not null))
        ? null
        : $"it knows no running task with the label {SkepLabels.EngineApi.Name} on this node";
}

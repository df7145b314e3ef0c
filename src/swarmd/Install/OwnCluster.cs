using System.Net;
using System.Net.Sockets;
using Docker.Swarmkit.V1;
using Grpc.Core;
using Grpc.Net.Client;
using Skep.Linux;
using Skep.Node;
using Skep.V1;

namespace Swarmd.Install;

/// <summary>The cluster, as this machine's manager reports it.</summary>
/// <param name="Cluster">The cluster, with its join tokens.</param>
/// <param name="Address">Where other machines reach a manager, host:port.</param>
internal sealed record OwnCluster(Cluster Cluster, string Address)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>Whether that is an address that only this machine reaches.</summary>
    public bool IsForThisMachineOnly => IPEndPoint.TryParse(Address, out IPEndPoint? address) && IPAddress.IsLoopback(address.Address);

    /// <summary>Opens a channel to the control socket.</summary>
    public static GrpcChannel Connect(NodeOptions options) => GrpcChannel.ForAddress("http://localhost", new GrpcChannelOptions
    {
        HttpHandler = new SocketsHttpHandler
        {
            ConnectCallback = async (_, token) => new NetworkStream(
                await UnixSocket.ConnectAsync(options.ControlSocket, token), ownsSocket: true),
        },
        DisposeHttpClient = true,
    });

    /// <summary>Queries the control socket; null if this machine has no manager, or there is no leader.</summary>
    public static async Task<OwnCluster?> QueryAsync(NodeOptions options, CancellationToken ct)
    {
        using GrpcChannel channel = Connect(options);
        DateTime until = DateTime.UtcNow + Timeout;
        while (File.Exists(options.ControlSocket) && DateTime.UtcNow < until)
        {
            try
            {
                ListClustersResponse clusters = await new Control.ControlClient(channel)
                    .ListClustersAsync(new(), deadline: until, cancellationToken: ct);
                ManagersStatus managers = await new Managers.ManagersClient(channel)
                    .StatusAsync(new(), deadline: until, cancellationToken: ct);
                if (clusters.Clusters is [var cluster, ..]
                    && managers.Members.FirstOrDefault(m => m.NodeId == managers.Leader) is { } leader)
                {
                    return new OwnCluster(cluster, leader.Address);
                }
            }
            catch (RpcException e) when (e.StatusCode is StatusCode.Unavailable)
            {
                // An election is in progress.
            }
            catch (RpcException)
            {
                return null;
            }
            await Task.Delay(Pause, ct);
        }
        return null;
    }
}

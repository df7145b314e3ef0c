using System.Net.Sockets;
using Docker.Swarmkit.V1;
using Grpc.Core;
using Grpc.Net.Client;
using Skep.EngineApi;
using Skep.Identity;
using Skep.Linux;

namespace Skep.Node.EngineSockets;

/// <summary>
/// Where the Engine API sends its calls: to this node's control socket, which validates, audits and forwards them like swarmctl's.
/// </summary>
internal sealed class EngineApiBackend(NodeOptions options) : IDisposable
{
    private readonly Lazy<GrpcChannel> _channel = new(() => Open(options.ControlSocket));

    /// <summary>The node's identity; null while it is a locked manager.</summary>
    public NodeIdentitySource? Identity { get; set; }

    /// <summary>Null until the agent exists.</summary>
    public INetworkAttacher? Attacher { get; set; }

    /// <summary>Whether the node has that role. A manager that is locked or not running gives errors, and never a worker's view.</summary>
    public bool IsManager => Identity is null or { Current.Role: NodeRole.Manager };

    public EngineApiOptions Options(bool isReadOnly) => new()
    {
        Manager = Manager,
        NodeId = () => Identity?.Current.NodeId ?? "",
        Engine = isReadOnly ? null : new Uri(options.EngineAddress),
        Attacher = () => Attacher,
        IsReadOnly = isReadOnly,
    };

    public void Dispose()
    {
        if (_channel.IsValueCreated)
        {
            _channel.Value.Dispose();
        }
    }

    private static GrpcChannel Open(string controlSocket) => GrpcChannel.ForAddress("http://localhost", new GrpcChannelOptions
    {
        HttpHandler = new SocketsHttpHandler
        {
            UseProxy = false,
            EnableMultipleHttp2Connections = true,
            ConnectCallback = async (_, ct) => new NetworkStream(await UnixSocket.ConnectAsync(controlSocket, ct), ownsSocket: true),
        },
        DisposeHttpClient = true,
        MaxReceiveMessageSize = null,
    });

    private CallInvoker? Manager() => IsManager ? _channel.Value.CreateCallInvoker() : null;
}

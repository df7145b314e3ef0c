using System.Net.Sockets;
using Grpc.Net.Client;
using Skep.Linux;

namespace Skep.Access.Admission;

/// <summary>The console reaches its manager as swarmctl does, so each call is validated and finds the leader the same way.</summary>
internal static class ManagerConnection
{
    // SwarmKit's lists have no pages; those of the service Lists do.
    private const int LargestResponseBytes = 32 * 1024 * 1024;

    public static GrpcChannel Open(string controlSocket) => GrpcChannel.ForAddress("http://localhost", new GrpcChannelOptions
    {
        HttpHandler = new SocketsHttpHandler
        {
            UseProxy = false,
            ConnectCallback = async (_, ct) =>
                new NetworkStream(await UnixSocket.ConnectAsync(controlSocket, ct), ownsSocket: true),
        },
        DisposeHttpClient = true,
        MaxReceiveMessageSize = LargestResponseBytes,
        ThrowOperationCanceledOnCancellation = true,
    });
}

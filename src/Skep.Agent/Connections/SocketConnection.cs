using System.Net.Sockets;
using Grpc.Core;
using Skep.Linux;
using Skep.V1;

namespace Skep.Agent.Connections;

/// <summary>Relays a socket in both directions until one side closes.</summary>
internal static class SocketConnection
{
    private const int PieceBytes = 64 * 1024;

    /// <param name="opening">The socket's stream once it is connected. The wait ends when the client disconnects.</param>
    /// <param name="compress">Whether to compress what the task sends.</param>
    /// <param name="client">The frames from the client.</param>
    /// <param name="responses">The stream to the client.</param>
    /// <exception cref="IOException">The task's side of the connection failed.</exception>
    public static async Task CarryAsync(
        Task<NetworkStream> opening, bool compress, ClientFrames client, IClientStreamWriter<TaskFrame> responses)
    {
        _ = client.ReadAsync(async frame =>
        {
            NetworkStream stream = await opening;
            if (frame.FrameCase == ClientFrame.FrameOneofCase.Input)
            {
                await stream.WriteAsync(frame.Input.Memory, client.Gone);
            }
            else if (frame.InputEnded)
            {
                stream.Socket.Shutdown(SocketShutdown.Send);
            }
        });
        NetworkStream socket = await opening;
        PromptSocket.TryMake(socket.Socket);
        using var output = new TaskOutput(responses, compress);
        byte[] piece = new byte[PieceBytes];
        int read;
        while ((read = await socket.ReadAsync(piece, client.Gone)) > 0)
        {
            await output.WriteAsync(piece.AsMemory(0, read), client.Gone);
        }
    }
}

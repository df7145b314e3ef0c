using System.Net;
using System.Net.Sockets;
using Grpc.Core;

namespace Swarmctl.Connection;

/// <summary>A port on this machine's loopback whose connections a command forwards into the cluster.</summary>
internal static class LoopbackPort
{
    private const int MaxConnections = 200;

    /// <summary>Listens; port 0 picks any free one.</summary>
    /// <param name="example">An example of how to specify another port.</param>
    /// <exception cref="UserException">The port is in use.</exception>
    public static TcpListener Listen(int port, string example)
    {
        var listener = new TcpListener(IPAddress.Loopback, port);
        try
        {
            listener.Start();
            return listener;
        }
        catch (SocketException e)
        {
            listener.Dispose();
            throw new UserException($"cannot listen on 127.0.0.1:{port}: {e.Message}; specify another port, as in {example}");
        }
    }

    /// <summary>Forwards connections until the command is interrupted. A failed one is reported, and the others continue.</summary>
    public static async Task ServeAsync(Session s, TcpListener listener, Func<TcpClient, Task> carry, CancellationToken ct)
    {
        using var free = new SemaphoreSlim(MaxConnections);
        while (true)
        {
            await free.WaitAsync(ct);
            _ = CarryAsync(await listener.AcceptTcpClientAsync(ct));
        }

        async Task CarryAsync(TcpClient client)
        {
            try
            {
                client.NoDelay = true;
                await carry(client);
            }
            catch (RpcException e)
            {
                s.Errors.WriteLine("Error: " + (ControlConnection.Unreachable(e, s.Connection.Socket) ?? e.Status.Detail));
            }
            catch (UserException e)
            {
                s.Errors.WriteLine("Error: " + e.Message);
            }
            catch (Exception e) when (e is IOException or OperationCanceledException)
            {
                // The local client disconnected.
            }
            finally
            {
                client.Dispose();
                free.Release();
            }
        }
    }
}

using System.Net;
using System.Net.Sockets;
using Grpc.Core;

namespace Swarmctl.Connection;

/// <summary>A port on this machine's loopback whose connections a command carries into the cluster.</summary>
internal static class LoopbackPort
{
    private const int MaxConnections = 200;

    /// <summary>Listens; port 0 takes any free one.</summary>
    /// <param name="example">How the user names another.</param>
    /// <exception cref="UserException">The port is taken.</exception>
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
            throw new UserException($"cannot listen on 127.0.0.1:{port}: {e.Message}; name another port, as in {example}");
        }
    }

    /// <summary>Carries each connection, until the command is interrupted. One that fails is reported, and the others go on.</summary>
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
                // This machine's side has gone.
            }
            finally
            {
                client.Dispose();
                free.Release();
            }
        }
    }
}

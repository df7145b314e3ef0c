using System.Net;
using System.Net.Sockets;

namespace Skep.Linux.Tests;

public sealed class PromptSocketTests
{
    [Fact]
    public async Task What_comes_is_handled_without_a_thread_of_the_pool()
    {
        CancellationToken ct = TestContext.Current.CancellationToken;
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var writer = new TcpClient();
        await writer.ConnectAsync((IPEndPoint)listener.LocalEndpoint, ct);
        using Socket socket = await listener.AcceptSocketAsync(ct);
        Assert.True(await ReadOnPoolThread(socket, writer.Client, ct));
        Assert.True(PromptSocket.TryMake(socket));
        Assert.False(await ReadOnPoolThread(socket, writer.Client, ct));
    }

    private static async Task<bool> ReadOnPoolThread(Socket socket, Socket writer, CancellationToken ct)
    {
        // It waits before the byte is sent: one that were there already would be read on the caller's own thread.
        Task<bool> handled = ReadAsync(socket, ct);
        Assert.False(handled.IsCompleted);
        writer.Send([1]);
        return await handled;
    }

    private static async Task<bool> ReadAsync(Socket socket, CancellationToken ct)
    {
        await socket.ReceiveAsync(new byte[1].AsMemory(), ct);
        return Thread.CurrentThread.IsThreadPoolThread;
    }
}

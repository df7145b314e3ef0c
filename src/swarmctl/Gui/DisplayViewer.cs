using System.Buffers;
using System.Net.Sockets;
using Grpc.Core;
using Skep.Display;
using Skep.Display.Filter;
using Skep.Linux;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Tasks;

namespace Swarmctl.Gui;

/// <summary>Shows the windows of a task on the user's screen, for as long as the task runs.</summary>
/// <param name="display">The user's screen.</param>
/// <param name="takesOver">Whether to disconnect another viewer.</param>
/// <param name="compresses">Whether the task's node compresses the X11 traffic.</param>
/// <param name="isFar">Whether the round-trip time is high.</param>
internal sealed class DisplayViewer(Session s, UserDisplay display, string taskId, bool takesOver, bool compresses, bool isFar)
    : IDisposable
{
    // An application waits for a connection only if none is ready. Chromium opens four concurrently.
    private const int ReadyConnections = 4;

    // X servers accept 256 connections.
    private const int MaxConnections = 128;

    /// <summary>The viewer's name in <c>gui ls</c>.</summary>
    public static string UserHere => $"{Environment.UserName}@{Environment.MachineName}";

    private static readonly TimeSpan LastWords = TimeSpan.FromMilliseconds(500);

    private readonly string _id = Guid.NewGuid().ToString("N");
    private readonly TaskCompletionSource<ViewerEnd> _end = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly SemaphoreSlim _ready = new(ReadyConnections);

    /// <summary>Returns when there is nothing more to show.</summary>
    public async Task<ViewerEnd> RunAsync(CancellationToken ct)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var open = new List<Task>();
        while (!_end.Task.IsCompleted)
        {
            open.RemoveAll(static c => c.IsCompleted);
            if (open.Count >= MaxConnections)
            {
                // The server's remaining connections are left to local applications.
                await Task.WhenAny([.. open, _end.Task]);
                continue;
            }
            Task free = _ready.WaitAsync(ending.Token);
            if (await Task.WhenAny(free, _end.Task) == free)
            {
                await free;
                open.Add(CarryAsync(ending.Token));
            }
        }

        // The applications' last output may still be in flight.
        await Task.WhenAny(Task.WhenAll(open), Task.Delay(LastWords, s.Time, ct));
        await ending.CancelAsync();
        await Task.WhenAll(open).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return await _end.Task;
    }

    public void Dispose() => _ready.Dispose();

    private async Task CarryAsync(CancellationToken ct)
    {
        bool hasBegun = false;
        try
        {
            using TaskChannel channel = await TaskChannel.OpenAsync(
                s,
                new()
                {
                    TaskId = taskId,
                    Compress = compresses,
                    Display = new()
                    {
                        ViewerId = _id,
                        ViewerName = UserHere,
                        TakeOver = takesOver,
                        Far = isFar,
                    },
                },
                ct);
            byte[] header = new byte[ClientHello.HeaderBytes];
            int read = await channel.Output.ReadAtLeastAsync(header, header.Length, throwOnEndOfStream: false, ct);
            if (read < header.Length)
            {
                _end.TrySetResult(new ViewerEnd(channel.Error, channel.IsBroken));
                return;
            }
            hasBegun = true;
            _ready.Release();
            await ShowAsync(channel, ClientHello.Parse(header), ct);
        }
        catch (Exception) when (ct.IsCancellationRequested)
        {
            // The viewer ends.
        }
        catch (RpcException e)
        {
            string reason = ControlConnection.Unreachable(e, s.Connection.Socket) ?? e.Status.Detail;
            _end.TrySetResult(new ViewerEnd(reason, e.StatusCode == StatusCode.Unavailable));
        }
        catch (Exception e) when (e is UserException or DisplayException && hasBegun)
        {
            s.Errors.WriteLine("Error: " + e.Message);
        }
        catch (Exception e) when (e is IOException or SocketException or InvalidDataException)
        {
            // The program or the X server has closed the connection.
        }
    }

    private async Task ShowAsync(TaskChannel channel, ClientHello program, CancellationToken ct)
    {
        (NetworkStream server, byte[] response) = await display.ConnectAsync(program, ct);
        await using (server)
        {
            var hello = ServerHello.Parse(response, program.IsBigEndian);
            if (hello.Refusal is not null)
            {
                await channel.SendAsync(response, ct);
                return;
            }
            display.Own.Add(hello.IdBase);
            try
            {
                await channel.SendAsync(response, ct);
                PromptSocket.TryMake(server.Socket);
                using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct);
                var transfers = new SelectionTransfers();
                Task responses = SendRepliesAsync(channel, server, program.IsBigEndian, transfers, ending.Token);
                Task requests = SendRequestsAsync(channel, server, program.IsBigEndian, transfers, ending.Token);
                await (await Task.WhenAny(responses, requests));
                await ending.CancelAsync();
            }
            finally
            {
                display.Own.Remove(hello.IdBase);
            }
        }
    }

    private async Task SendRepliesAsync(
        TaskChannel channel, NetworkStream server, bool isBigEndian, SelectionTransfers transfers, CancellationToken ct)
    {
        if (display.Guard is not { } guard)
        {
            await channel.SendAllAsync(server, ct);
            return;
        }
        var filter = new ReplyFilter(isBigEndian, guard.Facts, transfers);
        var passed = new ArrayBufferWriter<byte>(TaskChannel.PieceBytes);
        byte[] piece = new byte[TaskChannel.PieceBytes];
        int read;
        while ((read = await server.ReadAsync(piece, ct)) > 0)
        {
            filter.Filter(piece.AsSpan(0, read), passed);
            if (passed.WrittenCount > 0)
            {
                await channel.SendAsync(passed.WrittenMemory, ct);
                passed.ResetWrittenCount();
            }
        }
        await channel.EndInputAsync(ct);
    }

    private async Task SendRequestsAsync(
        TaskChannel channel, NetworkStream server, bool isBigEndian, SelectionTransfers transfers, CancellationToken ct)
    {
        await using Stream requests = compresses ? channel.Decompressed() : channel.Output;
        if (display.Guard is not { } guard)
        {
            await requests.CopyToAsync(server, ct);
            return;
        }
        var filter = new RequestFilter(isBigEndian, display.Own, guard.Facts, transfers);
        var allowed = new ArrayBufferWriter<byte>(2 * TaskChannel.PieceBytes);
        byte[] piece = new byte[TaskChannel.PieceBytes];
        int read;
        while ((read = await requests.ReadAsync(piece, ct)) > 0)
        {
            filter.Filter(piece.AsSpan(0, read), allowed);
            await server.WriteAsync(allowed.WrittenMemory, ct);
            allowed.ResetWrittenCount();
        }
    }
}

/// <summary>Why a viewer ended.</summary>
/// <param name="Reason">The reason, for the user.</param>
/// <param name="IsDisconnected">Whether the connection to the managers was lost. The task may then still be running.</param>
internal sealed record ViewerEnd(string Reason, bool IsDisconnected);

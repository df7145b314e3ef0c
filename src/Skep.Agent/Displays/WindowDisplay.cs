using System.Globalization;
using System.Net.Sockets;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Skep.Display;
using Skep.Linux;

namespace Skep.Agent.Displays;

/// <summary>
/// A display whose windows appear on the viewer's screen: a unix socket that the task's X clients use as an X server. Each connection waits
/// here until a viewer attaches; X clients have no timeout for this.
/// </summary>
internal sealed class WindowDisplay : TaskDisplay
{
    private const int MaxWaiting = 256;

    private const UnixFileMode ForEverybody = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead
        | UnixFileMode.GroupWrite | UnixFileMode.OtherRead | UnixFileMode.OtherWrite;

    private static readonly TimeSpan HelloTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ViewerTimeout = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly Socket[] _listeners;
    private readonly bool _waits;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _closing = new();
    private readonly CancellationToken _closed;
    private readonly Channel<DisplayClient> _waiting = Channel.CreateBounded<DisplayClient>(MaxWaiting);

    private readonly SemaphoreSlim _unread = new(MaxWaiting);

    private readonly Lock _gate = new();
    private NxAgentServer? _far;
    private bool _isClosed;

    private WindowDisplay(string directory, int number, Socket[] listeners, byte[] cookie, bool waits, TimeProvider time, ILogger logger)
        : base(directory, number)
    {
        (Number, _listeners, Cookie, _waits, _time, _logger) = (number, listeners, cookie, waits, time, logger);
        _closed = _closing.Token;
        foreach (Socket listener in listeners)
        {
            _ = AcceptAsync(listener);
        }
    }

    public int Number { get; }

    /// <summary>The cookie that X clients must present.</summary>
    public byte[] Cookie { get; }

    /// <summary>Opens the display in a directory: with the same number and cookie if it was open there before.</summary>
    /// <param name="waits">Whether X clients wait for a viewer without a limit, or for a minute.</param>
    /// <exception cref="IOException">It cannot be opened; the message says why.</exception>
    public static WindowDisplay Open(string directory, bool waits, TimeProvider time, ILogger logger)
    {
        byte[] cookie = MakeDirectory(directory);
        string numberFile = Path.Combine(directory, "number");
        string former = File.Exists(numberFile) ? File.ReadAllText(numberFile) : "";
        (int number, Socket abstractSocket) = DisplayNumbers.Reserve(
            int.TryParse(former, CultureInfo.InvariantCulture, out int known) ? known : null);
        try
        {
            File.WriteAllText(numberFile, number.ToString(CultureInfo.InvariantCulture));
            string path = Path.Combine(directory, $"X{number}");
            File.Delete(path);
            Socket file = DisplayNumbers.Listen(path);
            File.SetUnixFileMode(path, ForEverybody);
            return new WindowDisplay(directory, number, [abstractSocket, file], cookie, waits, time, logger);
        }
        catch (Exception e)
        {
            abstractSocket.Dispose();
            throw e is ArgumentException
                ? new IOException($"the task's display cannot be opened: the path {directory} is too long; choose a shorter --state-dir", e)
                : e;
        }
    }

    internal override Task<DisplayClient> NextAsync(bool isFar, CancellationToken ct) =>
        isFar && OwnServer.Has(NxAgentServer.Program) ? Far().NextAsync(ct) : NextClientAsync(ct);

    internal override void End() => Dispose();

    /// <summary>Closes the sockets, and the connections that have no viewer yet.</summary>
    public override void Dispose()
    {
        if (Interlocked.Exchange(ref _isClosed, true))
        {
            return;
        }

        _closing.Cancel();
        foreach (Socket listener in _listeners)
        {
            listener.Dispose();
        }

        lock (_gate)
        {
            _far?.End();
            _far = null;
        }

        _waiting.Writer.TryComplete();
        while (_waiting.Reader.TryRead(out DisplayClient? client))
        {
            client.Dispose();
        }

        _closing.Dispose();
    }

    private async Task<DisplayClient> NextClientAsync(CancellationToken ct)
    {
        while (true)
        {
            try
            {
                DisplayClient client = await _waiting.Reader.ReadAsync(ct);
                if (!client.HasLeft && client.TryTake())
                {
                    return client;
                }
            }
            catch (ChannelClosedException)
            {
                throw new DisplayException("the task has ended");
            }
        }
    }

    private NxAgentServer Far()
    {
        lock (_gate)
        {
            if (_far is not null && _far.Ended.IsCompleted)
            {
                _far.End();
                _far = null;
            }

            if (_far is null)
            {
                _far = NxAgentServer.Start(Directory + ".far", _time, _logger);
                _ = FeedAsync(_far);
            }

            return _far;
        }
    }

    // With a high-latency viewer, the task's X clients are connected to nxagent.
    private async Task FeedAsync(NxAgentServer far)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(_closed);
        _ = far.Ended.ContinueWith(_ => ending.Cancel(), TaskScheduler.Default);
        try
        {
            while (true)
            {
                _ = far.ServeAsync(await NextClientAsync(ending.Token));
            }
        }
        catch (Exception e) when (e is OperationCanceledException or DisplayException)
        {
            // The viewer has left, or the task has ended.
        }
    }

    private async Task AcceptAsync(Socket listener)
    {
        try
        {
            while (true)
            {
                await _unread.WaitAsync(_closed);
                try
                {
                    _ = WelcomeAsync(await listener.AcceptAsync(_closed));
                }
                catch (SocketException e) when (!_closed.IsCancellationRequested)
                {
                    // For example, the node has no file descriptor left.
                    _unread.Release();
                    DisplayLog.NotAccepted(_logger, Directory, e.Message);
                    await Task.Delay(Pause, _time, _closed);
                }
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException or OperationCanceledException)
        {
            // The display is closed.
        }
    }

    private async Task WelcomeAsync(Socket socket)
    {
        var client = new DisplayClient(socket);
        try
        {
            if (await EnqueueAsync(client) && !_waits)
            {
                await Task.Delay(ViewerTimeout, _time, _closed);
                client.GiveUp();
            }
        }
        catch (Exception e) when (e is DisplayException or IOException or OperationCanceledException or SocketException)
        {
            DisplayLog.NoClient(_logger, Directory, e.Message);
            client.GiveUp();
        }
    }

    /// <returns>Whether the client is waiting for a viewer; if not, it was rejected.</returns>
    private async Task<bool> EnqueueAsync(DisplayClient client)
    {
        using var timeout = new CancellationTokenSource(HelloTimeout, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, _closed);
        try
        {
            ClientHello hello = await client.ReadHelloAsync(either.Token);
            if (!hello.Shows(Cookie))
            {
                DisplayLog.WrongCookie(_logger, Directory);
                await client.RefuseAsync(
                    hello, "wrong cookie: do not change the task's DISPLAY and XAUTHORITY", either.Token);
                return false;
            }

            if (!TryEnqueue(client))
            {
                await client.RefuseAsync(hello, $"{MaxWaiting} connections are already waiting for a viewer", either.Token);
                return false;
            }

            return true;
        }
        finally
        {
            _unread.Release();
        }
    }

    private bool TryEnqueue(DisplayClient client)
    {
        if (_waiting.Writer.TryWrite(client))
        {
            return true;
        }

        // Drop clients that have exited.
        for (int i = 0; i < MaxWaiting && _waiting.Reader.TryRead(out DisplayClient? waiting); i++)
        {
            if (waiting.HasLeft || !_waiting.Writer.TryWrite(waiting))
            {
                waiting.GiveUp();
            }
        }

        return _waiting.Writer.TryWrite(client);
    }
}

using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using Docker.Swarmkit.V1;
using Skep.Linux;

namespace Skep.Agent.Displays;

/// <summary>
/// A display that exists without a viewer: the task's X clients draw on an Xvnc next to the task, and any number of viewers watch it in
/// their browsers. The X clients keep running when the last viewer leaves.
/// </summary>
internal sealed class BrowserDisplay : TaskDisplay
{
    /// <summary>The executable that the node needs.</summary>
    public const string Program = "Xvnc";

    private const string ViewerSocket = "rfb";

    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    private readonly TimeProvider _time;

    private BrowserDisplay(string directory, int number, TimeProvider time)
        : base(directory, number) => _time = time;

    /// <summary>Starts a display in a directory, or finds the one that has been running there since before the node restarted.</summary>
    /// <exception cref="IOException">It cannot be started; the message says why.</exception>
    public static BrowserDisplay Open(string directory, TimeProvider time)
    {
        MakeDirectory(directory);
        string? former = System.IO.Directory.EnumerateFiles(directory, "X*").Select(static p => Path.GetFileName(p)[1..]).FirstOrDefault();
        if (former is not null && IsServed(directory))
        {
            return new BrowserDisplay(directory, int.Parse(former, CultureInfo.InvariantCulture), time);
        }

        (int number, Socket reserved) = DisplayNumbers.Reserve(null);
        reserved.Dispose();
        File.Delete(Path.Combine(directory, ViewerSocket));
        using Process server = OwnServer.Start(
            directory,
            Program,
            $":{number}",
            "-geometry",
            "1280x800",
            "-rfbport",
            "-1",
            "-rfbunixpath",
            $"{Target}/{ViewerSocket}",
            "-SecurityTypes",
            "None",
            "-AlwaysShared",
            "-MaxCutText=4194304",
            "-nolisten",
            "tcp",
            "-auth",
            $"{Target}/{CookieFile}");
        return new BrowserDisplay(directory, number, time);
    }

    public override async Task ReadyAsync(CancellationToken ct)
    {
        using var timeout = new CancellationTokenSource(StartTimeout, _time);
        while (!IsServed(Directory))
        {
            if (timeout.IsCancellationRequested)
            {
                throw new IOException(
                    $"the task's display did not start within {StartTimeout.TotalSeconds:0} s; run {Program} on this node to see why");
            }

            await Task.Delay(Pause, _time, ct);
        }
    }

    internal override async Task<DisplayClient> NextAsync(bool isFar, CancellationToken ct)
    {
        // Not with the display, so that the task can start a window manager of its own first.
        WindowManager.Start(this);
        return new(await UnixSocket.ConnectAsync(Path.Combine(Directory, ViewerSocket), ct));
    }

    internal override void End() => OwnServer.End(Directory);

    /// <summary>Does nothing: the display outlives the agent, as the task does.</summary>
    public override void Dispose()
    {
    }

    private static bool IsServed(string directory)
    {
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            socket.Connect(new UnixDomainSocketEndPoint(Path.Combine(directory, ViewerSocket)));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}

using System.Diagnostics;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Skep.Display;
using Skep.Linux;

namespace Skep.Agent.Displays;

/// <summary>
/// Runs nxagent beside a task whose viewer is far away. Programs ask an X server some hundred questions before their window is there;
/// nxagent answers them on the node, and speaks to the viewer's server without waiting for answers.
/// </summary>
internal sealed class NxAgentServer
{
    /// <summary>The program that the node needs for it.</summary>
    public const string Program = "nxagent";

    // Over a long line, it takes about ten seconds.
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(1);
    private const string WhyNot = "has exited on the task's node; run it there to see why, or uninstall it";
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly WindowDisplay _toViewer;
    private readonly Process _process;
    private readonly string _socket;
    private readonly TimeProvider _time;

    private NxAgentServer(WindowDisplay toViewer, Process process, int number, TimeProvider time)
    {
        (_toViewer, _process, _time) = (toViewer, process, time);
        _socket = Path.Combine(toViewer.Directory, $"X{number}");
        Ended = EndAsync();
    }

    /// <summary>Completes when nxagent has ended, as it does when its viewer leaves.</summary>
    public Task Ended { get; }

    /// <param name="directory">A folder for its sockets, which is removed with it.</param>
    /// <exception cref="IOException">It cannot be started.</exception>
    public static NxAgentServer Start(string directory, TimeProvider time, ILogger logger)
    {
        var toViewer = WindowDisplay.Open(directory, waits: true, time, logger);
        (int number, Socket reserved) = DisplayNumbers.Reserve(null);
        reserved.Dispose();
        // Without this, it takes Ctrl+Alt+T and others as its own commands.
        File.WriteAllText(Path.Combine(directory, "keys"), "<!DOCTYPE NXAGENT_KEYSTROKES>\n<keystrokes></keystrokes>\n");
        Process process = OwnServer.Start(
            directory,
            Program,
            "-R",
            "-display",
            $"unix:{toViewer.Number}",
            "-noshmem",
            "-nolisten",
            "tcp",
            "-noreset",
            "-keystrokefile",
            $"{TaskDisplay.Target}/keys",
            "-auth",
            $"{TaskDisplay.Target}/{TaskDisplay.CookieFile}",
            $":{number}");
        return new NxAgentServer(toViewer, process, number, time);
    }

    /// <summary>Its own next connection to the viewer's server.</summary>
    /// <exception cref="DisplayException">It has ended.</exception>
    public async Task<DisplayClient> NextAsync(CancellationToken ct)
    {
        try
        {
            return await _toViewer.NextAsync(isFar: false, ct);
        }
        catch (DisplayException)
        {
            throw new DisplayException($"{Program}, which serves high-latency viewers, {WhyNot}");
        }
    }

    /// <summary>Connects a program of the task to it, and carries what both send.</summary>
    public async Task ServeAsync(DisplayClient program)
    {
        using (program)
        {
            var hello = ClientHello.Parse(program.Hello);
            try
            {
                await using var server = new NetworkStream(await ConnectAsync(), ownsSocket: true);
                ClientHello toServer = hello with
                {
                    AuthName = ClientHello.CookieName,
                    AuthData = _toViewer.Cookie,
                };
                await server.WriteAsync(toServer.ToBytes());
                await Task.WhenAny(program.Stream.CopyToAsync(server), server.CopyToAsync(program.Stream));
            }
            catch (SocketException)
            {
                await program.RefuseAsync(hello, $"{Program} {WhyNot}", CancellationToken.None);
            }
            catch (IOException)
            {
                // The program or nxagent has ended.
            }
        }
    }

    public void End()
    {
        if (!_process.HasExited)
        {
            _process.Kill();
        }

        _process.Dispose();
        _toViewer.Dispose();
        Directory.Delete(_toViewer.Directory, recursive: true);
    }

    // Whoever waits for its connections learns that there will be none.
    private async Task EndAsync()
    {
        await _process.WaitForExitAsync();
        _toViewer.Dispose();
    }

    private async Task<Socket> ConnectAsync()
    {
        long start = _time.GetTimestamp();
        while (true)
        {
            try
            {
                return await UnixSocket.ConnectAsync(_socket, CancellationToken.None);
            }
            catch (SocketException) when (!_process.HasExited && _time.GetElapsedTime(start) < StartTimeout)
            {
                await Task.Delay(Pause, _time);
            }
        }
    }
}

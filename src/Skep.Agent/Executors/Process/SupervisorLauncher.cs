using System.Diagnostics;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Skep.Linux;
using Skep.Supervisor.Protocol;

namespace Skep.Agent.Executors.Process;

/// <summary>Finds this node's supervisor, or starts one.</summary>
/// <param name="stateDir">The node's state directory; each has one supervisor.</param>
/// <param name="program">The path of `swarmd-supervisor`.</param>
/// <param name="idle">How long a supervisor without tasks and connections continues to run.</param>
internal sealed partial class SupervisorLauncher(string stateDir, string program, TimeSpan idle, ILogger log)
{
    private static readonly TimeSpan StartWithin = TimeSpan.FromSeconds(10);

    /// <summary>The supervisor binary next to this one.</summary>
    public static string DefaultBinary => Path.Combine(AppContext.BaseDirectory, "swarmd-supervisor");

    /// <summary>
    /// Whether a supervisor may know tasks: it is running, was killed (its socket still exists), or has left records of ended tasks; or
    /// there are tasks whose state directory was deleted.
    /// </summary>
    public bool MayKnowTasks =>
        File.Exists(SocketPath)
        || NodeName.Tmpfs.Any(t => Directory.Exists(Path.Combine(t, NodeName.Of(FullStateDir))))
        || (Path.Combine(stateDir, "processes") is var tasks && Directory.Exists(tasks) && Directory.EnumerateDirectories(tasks).Any());

    private string SocketPath => Path.Combine(FullStateDir, "supervisor.sock");

    private string FullStateDir => Path.TrimEndingDirectorySeparator(Path.GetFullPath(stateDir));

    /// <summary>Connects to the supervisor, and starts it if necessary.</summary>
    /// <exception cref="SupervisorUnavailableException">No supervisor is available.</exception>
    public async Task<Socket> ConnectAsync(CancellationToken ct)
    {
        string path = SocketPath;
        var deadline = Stopwatch.StartNew();
        var pause = TimeSpan.FromMilliseconds(2);
        System.Diagnostics.Process? started = null;
        try
        {
            while (true)
            {
                if (await TryConnectAsync(path, ct) is { } socket)
                {
                    return socket;
                }
                // Another supervisor may be about to listen, or one that is about to exit may still hold the lock: then try again.
                if (started is null or { HasExited: true })
                {
                    if (started is { ExitCode: not (0 or 3) and var code })
                    {
                        throw new SupervisorUnavailableException(
                            $"{program} exited with code {code}: see {Path.Combine(stateDir, "supervisor.log")}");
                    }
                    started?.Dispose();
                    started = Start();
                }
                if (deadline.Elapsed > StartWithin)
                {
                    throw new SupervisorUnavailableException(
                        $"{program} did not listen on {path} within {StartWithin.TotalSeconds:0} s");
                }
                await Task.Delay(pause, ct);
                pause = Backoff.Next(pause, TimeSpan.FromMilliseconds(128));
            }
        }
        finally
        {
            started?.Dispose();
        }
    }

    private static async Task<Socket?> TryConnectAsync(string path, CancellationToken ct)
    {
        try
        {
            return await UnixSocket.ConnectAsync(path, ct);
        }
        catch (SocketException)
        {
            return null;
        }
        catch (ArgumentException e)
        {
            throw new SupervisorUnavailableException(
                $"{path}: the path is too long for a unix socket, which allows {UnixSocket.MaxPathBytes} bytes: use a "
                + "state directory with a shorter path",
                e);
        }
    }

    private System.Diagnostics.Process Start()
    {
        var info = new ProcessStartInfo(program)
        {
            UseShellExecute = false,
            ArgumentList =
            {
                "--state-dir", FullStateDir,
                "--idle-ms", ((long)idle.TotalMilliseconds).ToString(System.Globalization.CultureInfo.InvariantCulture),
            },
        };
        try
        {
            System.Diagnostics.Process started = System.Diagnostics.Process.Start(info)!;
            Started(log, started.Id);
            return started;
        }
        catch (Exception e) when (e is System.ComponentModel.Win32Exception or InvalidOperationException)
        {
            throw new SupervisorUnavailableException($"{program} cannot be started: {e.Message}", e);
        }
    }

    [LoggerMessage(EventId = 5120, Level = LogLevel.Information, Message = "started the process task supervisor, pid {Pid}")]
    private static partial void Started(ILogger logger, int pid);
}

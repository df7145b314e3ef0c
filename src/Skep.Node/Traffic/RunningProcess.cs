using System.Net.Sockets;
using System.Runtime.InteropServices;
using Skep.Linux;
using Skep.Node.Traffic.Serving;
using Skep.V1;

namespace Skep.Node.Traffic;

/// <summary>The daemon's connection to one traffic process.</summary>
internal sealed partial class RunningProcess(TrafficChannel channel, TimeProvider time) : IDisposable
{
    /// <summary>A process that has not responded for so many seconds is frozen.</summary>
    public const int FrozenSeconds = 10;

    private const int KillSignal = 9;
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly string? _startTime = StartTimeOf(channel.PeerProcessId);
    private int _silentSeconds;

    public TrafficChannel Channel => channel;

    /// <summary>Null until it has had an update.</summary>
    public TrafficSettings? Settings { get; set; }

    /// <summary>The listeners that it has.</summary>
    public HashSet<string> Listeners { get; } = [];

    /// <summary>Whether it has had an update from this daemon.</summary>
    public bool IsUpdated { get; set; }

    /// <summary>False once it has applied an update that takes the routes and keys away.</summary>
    public bool MayHaveRoutes { get; set; } = true;

    /// <summary>Whether an earlier daemon has started it.</summary>
    public bool IsAdopted { get; set; }

    public long ConnectedAt { get; } = time.GetTimestamp();

    /// <summary>For how long the present request has been waiting.</summary>
    public int SilentSeconds => Volatile.Read(ref _silentSeconds);

    /// <summary>Connects to the process that listens under a name of <see cref="TrafficSocket"/>; null if none does.</summary>
    public static async Task<RunningProcess?> TryConnectAsync(TrafficProcessOptions options, string name, CancellationToken ct)
    {
        Socket? socket = await TrafficSocket.TryConnectAsync(options.StateDirectory, name, ct);
        return socket is null ? null : new(new TrafficChannel(socket, options.Serve), options.Time);
    }

    /// <exception cref="IOException">The request has failed, or the process is frozen or gone.</exception>
    public async Task<Envelope> CallAsync(Envelope request, CancellationToken ct)
    {
        Task<Envelope> call = channel.CallAsync(request, ct);
        await WaitAsync(call, ct);
        return await call;
    }

    /// <summary>Lets it drain, because another process has its listeners. A frozen one is killed.</summary>
    /// <returns>Why it could not drain; null if it does.</returns>
    public Task<string?> RetireAsync(CancellationToken ct) => EndAsync(new() { Retire = true }, waitsForExit: false, ct);

    /// <summary>Ends it within a few seconds, and returns when its listeners are closed.</summary>
    public Task StopAsync(CancellationToken ct) => EndAsync(new() { Stop = true }, waitsForExit: true, ct);

    /// <summary>Waits until a retired process has ended, and kills it if it takes too long.</summary>
    public async Task UntilDrainedAsync(CancellationToken ct)
    {
        await Task.WhenAny(channel.Closed, Task.Delay(TrafficServer.ExitTimeout, time, ct));
        if (!ct.IsCancellationRequested)
        {
            await KillAsync(CancellationToken.None);
            Dispose();
        }
    }

    /// <summary>Kills it, unless it has ended: its ID may then belong to another process.</summary>
    public async Task KillAsync(CancellationToken ct)
    {
        int id = channel.PeerProcessId;
        if (_startTime is null || StartTimeOf(id) != _startTime || id == Environment.ProcessId)
        {
            return;
        }
        _ = Libc.Kill(id, KillSignal);
        await Task.WhenAny(channel.Closed, Task.Delay(Second, time, ct));

        // After an upgrade, it is a child of this process that .NET does not know. Otherwise the call does nothing.
        const int NoHang = 1;
        for (int attempt = 0; IsAdopted && attempt < 10 && WaitForChild(id, 0, NoHang) == 0; attempt++)
        {
            await Task.Delay(Second / 10, time, ct);
        }
    }

    public void Dispose() => channel.Dispose();

    // The 22nd field of proc_pid_stat(5); null if there is no such process.
    private static string? StartTimeOf(int processId)
    {
        try
        {
            return File.ReadAllText($"/proc/{processId}/stat").Split(')')[^1].Split(' ')[20];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    [LibraryImport("libc", EntryPoint = "waitpid")]
    private static partial int WaitForChild(int processId, nint status, int options);

    private async Task<string?> EndAsync(TrafficMessage message, bool waitsForExit, CancellationToken ct)
    {
        try
        {
            using var request = new Envelope(message);
            (await CallAsync(request, ct)).Dispose();
            await WaitAsync(waitsForExit ? channel.Closed : Task.CompletedTask, ct);
            return null;
        }
        catch (IOException e)
        {
            await KillAsync(ct);
            return e.Message;
        }
    }

    // It counts seconds one by one, so that a daemon that was itself frozen does not blame the process.
    private async Task WaitAsync(Task task, CancellationToken ct)
    {
        for (_silentSeconds = 0; !task.IsCompleted; _silentSeconds++)
        {
            ct.ThrowIfCancellationRequested();
            if (_silentSeconds == FrozenSeconds)
            {
                throw new IOException($"it has not responded for {FrozenSeconds} s");
            }
            await task.WaitAsync(Second, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        _silentSeconds = 0;
    }
}

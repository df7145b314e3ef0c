using System.Net.Sockets;
using Skep.Linux;
using Skep.V1;

namespace Skep.Node.Traffic;

/// <summary>The daemon's connection to one traffic process.</summary>
internal sealed class RunningProcess(TrafficChannel channel, TimeProvider time) : IDisposable
{
    /// <summary>A process that has not responded for so many seconds is frozen.</summary>
    public const int FrozenSeconds = 10;

    private const int KillSignal = 9;
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private int _silentSeconds;

    public TrafficChannel Channel => channel;

    /// <summary>Null until it has had an update.</summary>
    public TrafficSettings? Settings { get; set; }

    /// <summary>The listeners that it has.</summary>
    public HashSet<string> Listeners { get; } = [];

    /// <summary>Whether it has had an update from this daemon.</summary>
    public bool IsUpdated { get; set; }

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
    public Task RetireAsync(CancellationToken ct) => EndAsync(new() { Retire = true }, waitsForExit: false, ct);

    /// <summary>Ends it within a few seconds, and returns when its listeners are closed.</summary>
    public Task StopAsync(CancellationToken ct) => EndAsync(new() { Stop = true }, waitsForExit: true, ct);

    /// <summary>Kills it, unless it has ended: its ID may then belong to another process.</summary>
    public async Task KillAsync(CancellationToken ct)
    {
        if (!channel.Closed.IsCompleted && channel.PeerProcessId > 0 && channel.PeerProcessId != Environment.ProcessId)
        {
            _ = Libc.Kill(channel.PeerProcessId, KillSignal);
            await Task.WhenAny(channel.Closed, Task.Delay(Second, time, ct));
        }
    }

    public void Dispose() => channel.Dispose();

    private async Task EndAsync(TrafficMessage message, bool waitsForExit, CancellationToken ct)
    {
        try
        {
            using var request = new Envelope(message);
            (await CallAsync(request, ct)).Dispose();
            await WaitAsync(waitsForExit ? channel.Closed : Task.CompletedTask, ct);
        }
        catch (IOException)
        {
            await KillAsync(ct);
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

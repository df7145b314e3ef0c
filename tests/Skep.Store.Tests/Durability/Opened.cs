using Skep.Raft;
using Skep.Store.Durability;
using Skep.Store.Groups;

namespace Skep.Store.Tests.Durability;

/// <summary>How a test opens a manager's log and its store.</summary>
internal sealed record LogOptions(string Directory)
{
    public ulong MemberId { get; init; } = 1;

    public bool Founds { get; init; } = true;

    public ReadOnlyMemory<byte> DataKey { get; init; } = Enumerable.Range(0, 32).Select(static i => (byte)i).ToArray();

    public int SegmentSizeBytes { get; init; } = 256 * 1024;

    public ulong SnapshotEveryEntries { get; init; } = 500;

    public ulong KeepEntries { get; init; } = 50;
}

/// <summary>A manager's log with the store in it.</summary>
internal sealed class Opened : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    private Opened(RaftHost log, DurableStore durable) =>
        (Log, Durable, Groups) = (log, durable, new(log, durable, TimeProvider.System));

    public RaftHost Log { get; }

    public DurableStore Durable { get; }

    public ServiceGroups Groups { get; }

    public ClusterStore Store => Durable.Store;

    public RaftGroupMetrics Metrics => Durable.Metrics;

    public static async Task<Opened> Async(LogOptions options)
    {
        RaftHost log = await RaftHost.OpenAsync(
            new RaftHostOptions
            {
                Directory = Path.Combine(options.Directory, "raft"),
                DataKey = options.DataKey,
                Member = new(options.MemberId, ""),
                Dial = static (member, _) => Task.FromException<Stream>(new IOException($"nobody is at {member.Address}")),
                SegmentSizeBytes = options.SegmentSizeBytes,
                KeepEntries = options.KeepEntries,
            });
        try
        {
            var how = new DurableStoreOptions { Founds = options.Founds, SnapshotEveryEntries = options.SnapshotEveryEntries };
            return new Opened(log, await DurableStore.OpenAsync(log, how));
        }
        catch
        {
            await log.DisposeAsync();
            throw;
        }
    }

    /// <summary>A store that takes writes.</summary>
    public static async Task<Opened> AsLeaderAsync(LogOptions options)
    {
        Opened opened = await Async(options);
        try
        {
            using var timeout = new CancellationTokenSource(Timeout);
            await opened.Durable.UntilLeadingAsync(timeout.Token);
            return opened;
        }
        catch (OperationCanceledException)
        {
            string seen = $"{opened.Durable.Members.View} {opened.Metrics}";
            await opened.DisposeAsync();
            throw new TimeoutException($"the store did not lead: {seen}");
        }
        catch
        {
            await opened.DisposeAsync();
            throw;
        }
    }

    public ValueTask DisposeAsync() => Log.DisposeAsync();
}

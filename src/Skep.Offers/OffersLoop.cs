using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Skep.Manager.Loops;
using Skep.Manager.Scheduling;
using Skep.Offers.Core;
using Skep.Store;

namespace Skep.Offers;

/// <summary>
/// Runs the <see cref="Master"/> while this manager leads. A step takes the commits and the calls that wait, stores what was decided, and
/// then responds to the calls; so calls that arrive together share a sync. If the store refuses, the loop starts again as a new leader
/// would.
/// </summary>
internal sealed class OffersLoop(ClusterStore store, SharedFleet fleet, Func<MasterOptions> options, TimeProvider time, ILogger logger)
    : ManagerLoop(time, logger)
{
    private const int MaxWaitingCalls = 10_000;
    private const int MaxCallsInStep = 512;

    // After a round, or a snapshot, the next one waits this many times as long as it took. That bounds their share of a core.
    private const int RoundPause = 4;
    private const int SnapshotPause = 20;

    // A smaller state is never cached: if its snapshot takes long, the thread was preempted.
    private const int MinCachedObjects = 1_000;

    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(1);

    private readonly Channel<bool> _wakes =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
    private volatile Leading? _leading;
    private volatile bool _hasFleetChanged;

    /// <summary>The master's state while this manager leads. Other threads may read its counters, and nothing else.</summary>
    public Books? Books => _leading?.Books;

    public void Wake() => _wakes.Writer.TryWrite(true);

    /// <summary>Runs a function on the master, and returns once what it decided is stored.</summary>
    /// <exception cref="CallRefusedException">The master refuses, is not running, or has too much to do.</exception>
    public async Task<T> InvokeAsync<T>(Func<Master, T> function)
    {
        T response = default!;
        var call = new Call(master => response = function(master));
        if (_leading?.Calls.Writer.TryWrite(call) != true)
        {
            throw new CallRefusedException(503, "the leader is starting, or has too many pending calls: try again");
        }
        Wake();
        await call.Done.Task;
        return response;
    }

    /// <summary>The master's state. Where that is large, it may be a moment old.</summary>
    public Task<MasterSnapshot> SnapshotAsync() => _leading?.Snapshot is { } kept && Time.GetElapsedTime(kept.TakenAt) < kept.Life
        ? Task.FromResult(kept.Snapshot)
        : InvokeAsync(TakeSnapshot);

    /// <summary>Makes the next reader see a change that an operator has just made.</summary>
    public void ForgetSnapshot() => _leading?.Snapshot = null;

    protected override async Task RunAsync(CancellationToken ct)
    {
        Leading? leading = null;
        try
        {
            while (!fleet.TryJoin(NoteFleetChange))
            {
                await _wakes.Reader.ReadAsync(ct);
            }
            leading = new Leading(new Books(options(), store, fleet, new Random(), Logger), Time.GetTimestamp());
            SetTime(leading);
            (leading.Master, StoreSubscription subscription) = store.LoadAndSubscribe(stored => new Master(leading.Books, stored));
            subscription.Filter = static change => change.Object is not (Docker.Swarmkit.V1.Config or Docker.Swarmkit.V1.Secret);
            using (subscription)
            {
                _leading = leading;
                await ServeAsync(leading, subscription.Commits, ct);
            }
        }
        finally
        {
            _leading = null;
            fleet.Leave(store);
            leading?.Close();
        }
    }

    private void NoteFleetChange()
    {
        _hasFleetChanged = true;
        if (Books is not { Allocator.ClientCount: 0 })
        {
            Wake();
        }
    }

    private void SetTime(Leading leading) =>
        (leading.Books.NowMs, leading.Books.Now) = ((long)Time.GetElapsedTime(leading.Began).TotalMilliseconds, Time.GetUtcNow());

    private async Task ServeAsync(Leading leading, ChannelReader<StoreCommit> commits, CancellationToken ct)
    {
        await using ITimer timer = Time.CreateTimer(_ => Wake(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct);
        try
        {
            Task<bool>? committed = null, woken = null;
            while (true)
            {
                timer.Change(await StepAsync(leading, commits, ct), Timeout.InfiniteTimeSpan);
                committed ??= commits.WaitToReadAsync(ending.Token).AsTask();
                woken ??= _wakes.Reader.ReadAsync(ending.Token).AsTask();
                if (!await await Task.WhenAny(committed, woken))
                {
                    return;
                }
                (committed, woken) = (committed.IsCompletedSuccessfully ? null : committed, woken.IsCompleted ? null : woken);
            }
        }
        finally
        {
            // A reader that still waits would take the wake that the next run needs.
            await ending.CancelAsync();
        }
    }

    // Returns when the next step is due at the latest.
    private async Task<TimeSpan> StepAsync(Leading leading, ChannelReader<StoreCommit> commits, CancellationToken ct)
    {
        (Master master, Books books) = (leading.Master!, leading.Books);
        Observe();
        while (leading.Running.Count < MaxCallsInStep && leading.Calls.Reader.TryRead(out Call? call))
        {
            leading.Running.Add(call);
            call.Run(master);
            books.Writes.EndGroup();
        }
        if (!books.Writes.IsEmpty)
        {
            await master.WriteAsync(store, ct);
            Observe();
        }
        leading.Running.ForEach(static call => call.Done.TrySetResult());
        leading.Running.Clear();
        master.Tick();
        TimeSpan next = Allocate(leading);
        if (!books.Writes.IsEmpty || leading.Calls.Reader.TryPeek(out _))
        {
            Wake();
        }
        return books.Frameworks.Count > 0 ? next : Timeout.InfiniteTimeSpan;

        void Observe()
        {
            SetTime(leading);
            while (commits.TryRead(out StoreCommit? commit))
            {
                master.Observe(commit);
            }
        }
    }

    // Filters and offers end by the time, so a round also runs at each tick.
    private TimeSpan Allocate(Leading leading)
    {
        TimeSpan since = Time.GetElapsedTime(leading.LastRound);
        TimeSpan pause = leading.Books.NeedsRound || _hasFleetChanged || leading.Pause > TickInterval ? leading.Pause : TickInterval;
        if (since < pause && pause >= MinPause)
        {
            return pause - since + MinPause;
        }
        _hasFleetChanged = false;
        long began = Time.GetTimestamp();
        leading.Master!.Offering.Allocate();
        (leading.LastRound, leading.Pause) = (Time.GetTimestamp(), Time.GetElapsedTime(began) * RoundPause);
        return TickInterval;
    }

    private MasterSnapshot TakeSnapshot(Master master)
    {
        // Readers that have waited together share one.
        if (_leading!.Snapshot is { } kept && Time.GetElapsedTime(kept.TakenAt) < kept.Life)
        {
            return kept.Snapshot;
        }
        long began = Time.GetTimestamp();
        MasterSnapshot snapshot = master.TakeSnapshot();
        TimeSpan took = Time.GetElapsedTime(began);
        int objects = master.Books.Nodes.Count + master.Books.Frameworks.Values.Sum(static f => 1 + f.Tasks.Count + f.Retired.Count);
        _leading.Snapshot = took < MinPause || objects < MinCachedObjects ? null : new(snapshot, Time.GetTimestamp(), took * SnapshotPause);
        return snapshot;
    }

    private sealed record KeptSnapshot(MasterSnapshot Snapshot, long TakenAt, TimeSpan Life);

    private sealed class Call(Action<Master> run)
    {
        public TaskCompletionSource Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        // The master changes nothing before it refuses. Any other exception may leave it half changed, and so ends the run.
        public void Run(Master master)
        {
            try
            {
                run(master);
            }
            catch (Exception e) when (e is CallRefusedException or FormatException)
            {
                Done.SetException(e as CallRefusedException ?? new(400, e.Message));
            }
        }
    }

    // One run of the loop.
    private sealed class Leading(Books books, long began)
    {
        public Books Books => books;

        public long Began { get; } = began;

        public Master? Master { get; set; }

        public Channel<Call> Calls { get; } = Channel.CreateBounded<Call>(MaxWaitingCalls);

        public List<Call> Running { get; } = [];

        public long LastRound { get; set; } = began;

        public TimeSpan Pause { get; set; }

        public KeptSnapshot? Snapshot { get; set; }

        public void Close()
        {
            Calls.Writer.Complete();
            while (Calls.Reader.TryRead(out Call? call))
            {
                Running.Add(call);
            }
            Running.ForEach(static call => call.Done.TrySetException(
                new CallRefusedException(503, "the leader has stopped, and the call may or may not have taken effect: subscribe again")));
            Master?.Close();
        }
    }
}

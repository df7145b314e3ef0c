using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.Logging;
using Skep.Manager.Loops;
using Skep.Specs;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Logs;

/// <summary>
/// Records on which nodes the tasks of each service have ended, so that a search asks only those, and can name one that is down. It
/// records a task as soon as that is to stop, so a new leader finds those that its predecessor has missed.
/// </summary>
internal sealed class LogNodeRecorder(ClusterStore store, TimeProvider time) : StoreWorker
{
    /// <summary>In a record, it stands for all nodes.</summary>
    public const string AllNodes = "*";

    private const int MaxNodes = 200;
    private const int MaxRemovedServices = 5_000;
    private const int MaxLabels = 50;
    private const int MaxLabelChars = 300;

    // More than the longest retention of a node.
    private const int MaxDays = 33;

    private static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan SweepInterval = TimeSpan.FromMinutes(10);

    private readonly Dictionary<string, Change> _changes = new(StringComparer.Ordinal);
    private DateTimeOffset? _due;
    private DateTimeOffset _nextSweep;

    /// <summary>By the service's ID.</summary>
    public static StoredKind<StoredLogNodes> Stored { get; } = new("skep.log-nodes.v1", StoredLogNodes.Parser);

    public override DateTimeOffset? NextWake => _due < _nextSweep ? _due : _nextSweep;

    // What a failed step has not written stays: the labels of a removed service cannot be found again.
    public override void Load(IStoreLists view)
    {
        foreach (SwarmTask task in view.List<SwarmTask>().Where(IsEnding))
        {
            Note(task);
        }
        (_due, _nextSweep) = (time.GetUtcNow(), time.GetUtcNow() + SweepInterval);
    }

    public override bool Concerns(StoreChange change) => change.Object is SwarmTask or Service;

    public override void Observe(StoreCommit commit)
    {
        foreach (StoreChange change in commit.Changes)
        {
            bool isRemoved = change.Kind == StoreChangeKind.Remove;
            if (change.Object is SwarmTask task && (isRemoved || IsEnding(task)))
            {
                Note(task);
            }
            else if (change.Object is Service { Spec.Annotations: { } annotations } service && isRemoved)
            {
                ChangeOf(service.Id, annotations.Name).Removed = annotations;
            }
        }
    }

    public override async Task StepAsync(CancellationToken ct)
    {
        DateTimeOffset now = time.GetUtcNow();
        if (_due <= now)
        {
            List<string> changed = [.. _changes.Keys.Where(id => store.Read(view => Apply(view, id, now)) is not null)];
            await store.BatchAsync(changed, (tx, id) => Write(tx, id, now), ct);
            _changes.Clear();
            _due = null;
        }
        if (_nextSweep <= now)
        {
            await SweepAsync(now, ct);
            _nextSweep = now + SweepInterval;
        }
    }

    private static bool IsEnding(SwarmTask task) => task.DesiredState >= TaskState.Shutdown;

    private static long DayOf(DateTimeOffset time) => time.ToUnixTimeSeconds() / TimeSpan.SecondsPerDay;

    private void Note(SwarmTask task)
    {
        if (task is { NodeId.Length: > 0, ServiceId.Length: > 0, Status.State: >= TaskState.Starting and not TaskState.Rejected })
        {
            ChangeOf(task.ServiceId, task.ServiceAnnotations?.Name ?? "").Nodes.Add(task.NodeId);
        }
    }

    private Change ChangeOf(string serviceId, string name)
    {
        _due ??= time.GetUtcNow() + Delay;
        _changes.TryAdd(serviceId, new(name));
        return _changes[serviceId];
    }

    private void Write(WriteTransaction tx, string serviceId, DateTimeOffset now)
    {
        if (Apply(tx, serviceId, now) is { } record)
        {
            Stored.Put(tx, serviceId, record);
        }
    }

    // Null if the record has all of the change.
    private StoredLogNodes? Apply(IStoreView view, string serviceId, DateTimeOffset now)
    {
        Change change = _changes[serviceId];
        StoredLogNodes? before = Stored.Find(view, serviceId);
        StoredLogNodes record = before?.Clone() ?? new() { ServiceName = change.Name };
        foreach (string node in change.Nodes)
        {
            record.Days[record.Days.ContainsKey(node) || record.Days.Count < MaxNodes ? node : AllNodes] = DayOf(now);
        }
        if (change.Removed is { } annotations)
        {
            record.Labels.Clear();
            record.Labels.Add(annotations.Labels.Where(static label => label.Key.Length + label.Value.Length <= MaxLabelChars)
                .OrderByDescending(static label => label.Key == StackLabels.Namespace)
                .ThenBy(static label => label.Key.Length + label.Value.Length).Take(MaxLabels).ToDictionary());
        }
        if (view.Get<Service>(serviceId) is null)
        {
            record.RemovedAt ??= now.ToTimestamp();
        }
        return record.Equals(before) ? null : record;
    }

    private async Task SweepAsync(DateTimeOffset now, CancellationToken ct)
    {
        List<(string Key, StoredLogNodes Value)> records = Stored.All(store.CaptureLists());
        HashSet<string> surplus =
        [
            .. records.Where(static r => r.Value.RemovedAt is not null).OrderByDescending(static r => r.Value.RemovedAt)
                .Skip(MaxRemovedServices).Select(static r => r.Key),
        ];

        // The tasks of a service that has just been removed may not be recorded yet.
        bool IsOld(StoredLogNodes record) => record.Days.Values.All(day => DayOf(now) - day > MaxDays)
            && !(now - record.RemovedAt?.ToDateTimeOffset() < SweepInterval);
        await store.BatchAsync(
            records.Where(r => surplus.Contains(r.Key) || IsOld(r.Value)).Select(static r => r.Key), Stored.Remove, ct);
        await store.BatchAsync(records.Where(r => !surplus.Contains(r.Key) && !IsOld(r.Value)), DropOldNodes, ct);

        void DropOldNodes(WriteTransaction tx, (string Key, StoredLogNodes Value) record)
        {
            List<string> old = [.. record.Value.Days.Where(node => DayOf(now) - node.Value > MaxDays).Select(static node => node.Key)];
            if (old.Count > 0)
            {
                old.ForEach(node => record.Value.Days.Remove(node));
                Stored.Put(tx, record.Key, record.Value);
            }
        }
    }

    private sealed record Change(string Name)
    {
        public HashSet<string> Nodes { get; } = [];

        /// <summary>The name and labels with which the service was removed.</summary>
        public Annotations? Removed { get; set; }
    }
}

/// <summary>Runs the <see cref="LogNodeRecorder"/>.</summary>
internal sealed class LogNodeRecorderLoop(ClusterStore store, TimeProvider time, ILogger logger)
    : StoreWorkerLoop(store, new LogNodeRecorder(store, time), time, logger);

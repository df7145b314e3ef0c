using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Skep.Manager.Loops;
using Skep.Manager.Orchestration;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Why;

/// <summary>Keeps <see cref="ServiceFailures.Stored"/> up to date. However many tasks fail, it writes once per second.</summary>
internal sealed partial class FailureRecorder(ClusterStore store, TimeProvider time, ILogger logger) : StoreWorker
{
    private static readonly TimeSpan WriteInterval = TimeSpan.FromSeconds(1);

    // All by service id.
    private readonly Dictionary<string, Unwritten> _unwritten = new(StringComparer.Ordinal);
    private readonly Dictionary<string, DateTimeOffset> _seriesEnds = new(StringComparer.Ordinal);
    private DateTimeOffset _nextWrite = DateTimeOffset.MinValue;

    // No later than the earliest of _seriesEnds.
    private DateTimeOffset? _nextEnd;

    public override DateTimeOffset? NextWake => _unwritten.Count > 0 || _nextEnd < _nextWrite ? _nextWrite : _nextEnd;

    public override void Load(IStoreLists view)
    {
        _unwritten.Clear();
        _seriesEnds.Clear();
        _nextEnd = null;
        var stored = ServiceFailures.Stored.All(view).ToDictionary(StringComparer.Ordinal);
        foreach ((string serviceId, StoredFailures failures) in stored)
        {
            // The service may have been removed, or its series may have ended.
            UnwrittenOf(serviceId);
            NoteSeries(serviceId, failures.Series);
        }
        foreach (SwarmTask task in view.List<SwarmTask>().Where(static t => t.ServiceId.Length > 0 && ServiceFailures.IsFailure(t)))
        {
            if (stored.GetValueOrDefault(task.ServiceId)?.LastAt is not { } counted || task.ReportedAt() > counted.ToDateTimeOffset())
            {
                UnwrittenOf(task.ServiceId).Failed.Add(task);
            }
        }
    }

    public override bool Concerns(StoreChange change) => change.Object is SwarmTask or Service or Resource;

    public override void Observe(StoreCommit commit)
    {
        foreach (StoreChange change in commit.Changes)
        {
            switch (change.Object)
            {
                case SwarmTask { ServiceId.Length: > 0 } task
                    when change.Old is SwarmTask old && !old.HasEnded() && ServiceFailures.IsFailure(task):
                    UnwrittenOf(task.ServiceId).Failed.Add(task);
                    break;
                case Service service when change.Kind == StoreChangeKind.Remove
                    || (change.Old is Service old && !Equals(old.Spec?.Task, service.Spec?.Task)):
                    UnwrittenOf(service.Id).EndsSeries = true;
                    break;
                case Resource resource when ServiceFailures.Stored.Read(resource) is var (serviceId, failures):
                    NoteWritten(serviceId, change.Kind == StoreChangeKind.Remove ? null : failures, change.Old as Resource);
                    break;
            }
        }
    }

    public override async Task StepAsync(CancellationToken ct)
    {
        DateTimeOffset now = time.GetUtcNow();
        if (NextWake is not { } wake || wake > now)
        {
            return;
        }
        foreach ((string serviceId, _) in _seriesEnds.Where(s => s.Value <= now).ToList())
        {
            UnwrittenOf(serviceId);
            _seriesEnds.Remove(serviceId);
        }
        _nextEnd = _seriesEnds.Count > 0 ? _seriesEnds.Values.Min() : null;
        _nextWrite = now + WriteInterval;
        await store.BatchAsync(_unwritten, (tx, u) => Write(tx, u.Key, u.Value, now), ct);
        _unwritten.Clear();
    }

    private static void Write(WriteTransaction tx, string serviceId, Unwritten unwritten, DateTimeOffset now)
    {
        if (tx.Get<Service>(serviceId) is not { } service)
        {
            ServiceFailures.Stored.Remove(tx, serviceId);
            return;
        }
        StoredFailures before = ServiceFailures.Stored.Find(tx, serviceId) ?? new();
        StoredFailures failures = before.Clone();
        if (unwritten.EndsSeries)
        {
            failures.Series = null;
        }
        foreach (SwarmTask task in unwritten.Failed.OrderBy(static t => t.ReportedAt()))
        {
            ServiceFailures.Add(failures, service, task, tx.Get<Node>(task.NodeId));
        }
        ServiceFailures.EndIfQuiet(failures, now);
        if (!failures.Equals(before))
        {
            ServiceFailures.Stored.Put(tx, serviceId, failures);
        }
    }

    private void NoteWritten(string serviceId, StoredFailures? failures, Resource? old)
    {
        NoteSeries(serviceId, failures?.Series);
        bool wasUnstable = old is not null && ServiceFailures.Instability(ServiceFailures.Stored.Read(old)?.Value) is not null;
        CrashSeries? series = ServiceFailures.Instability(failures);
        if (wasUnstable == (series is not null) || store.Read(view => view.Get<Service>(serviceId)) is not { } service)
        {
            return;
        }
        if (series is null)
        {
            LogStable(logger, service.Spec.Annotations.Name);
        }
        else
        {
            LogUnstable(logger, service.Spec.Annotations.Name, series.Crashes);
        }
    }

    private void NoteSeries(string serviceId, CrashSeries? series)
    {
        if (series is null)
        {
            _seriesEnds.Remove(serviceId);
            return;
        }
        DateTimeOffset end = _seriesEnds[serviceId] = ServiceFailures.EndOf(series);
        _nextEnd = _nextEnd < end ? _nextEnd : end;
    }

    private Unwritten UnwrittenOf(string serviceId) =>
        _unwritten.TryGetValue(serviceId, out Unwritten? known) ? known : _unwritten[serviceId] = new();

    [LoggerMessage(
        EventId = 1951,
        Level = LogLevel.Warning,
        Message = "service {Service} is unstable: its tasks have crashed {Crashes} times; swarmctl service why shows the cause")]
    private static partial void LogUnstable(ILogger logger, string service, ulong crashes);

    [LoggerMessage(EventId = 1952, Level = LogLevel.Information, Message = "service {Service} is no longer unstable")]
    private static partial void LogStable(ILogger logger, string service);

    private sealed class Unwritten
    {
        public List<SwarmTask> Failed { get; } = [];

        public bool EndsSeries { get; set; }
    }
}

/// <summary>Runs the <see cref="FailureRecorder"/>.</summary>
internal sealed class FailureRecorderLoop(ClusterStore store, TimeProvider time, ILogger logger)
    : StoreWorkerLoop(store, new FailureRecorder(store, time, logger), time, logger);

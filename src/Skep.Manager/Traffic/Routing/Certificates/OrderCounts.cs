using System.Collections.Concurrent;

namespace Skep.Manager.Routing.Certificates;

/// <summary>The results of this manager's ACME orders, for metrics.</summary>
public sealed class OrderCounts
{
    // Each series starts at 0, so that its first failure is an increase.
    private readonly ConcurrentDictionary<string, long> _failed = new(OrderFailure.Reasons.Select(static r => KeyValuePair.Create(r, 0L)));
    private long _issued;

    /// <summary>Certificates that were stored.</summary>
    public long Issued => Interlocked.Read(ref _issued);

    /// <summary>Failed attempts, by reason.</summary>
    public IReadOnlyDictionary<string, long> Failed => _failed;

    internal void AddIssued() => Interlocked.Increment(ref _issued);

    internal void Add(OrderFailure failure) => _failed.AddOrUpdate(failure.Reason, 1, static (_, count) => count + 1);
}

using System.Collections.Concurrent;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Metering;

/// <summary>All that a manager knows about usage during one term as leader.</summary>
internal sealed class KeptUsage
{
    private readonly ConcurrentDictionary<UsageTopRequest.Types.By, List<UsageRow>> _rows = new();

    public KeptUsage(ClusterStore store, TimeProvider time, SharedHistory? shared = null)
    {
        Latest = new LatestUsage(store, time);
        Ranking = new UsageRanking(store, Latest);
        History = new UsageHistory(store, Latest, shared ?? new(store, time), time);
    }

    public LatestUsage Latest { get; }

    public UsageRanking Ranking { get; }

    public UsageHistory History { get; }

    /// <summary>All rows of a kind. They are built at most once a period, however many metrics read them.</summary>
    public List<UsageRow> Rows(UsageTopRequest.Types.By by) => _rows.GetOrAdd(by, Ranking.All);

    /// <summary>Ends a period.</summary>
    public void TakeSample(Func<string, (double Requests, double Errors)?>? requestsOf = null)
    {
        Latest.Sweep();
        History.Sample(requestsOf ?? (static _ => null));
        _rows.Clear();
    }
}

using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Manager.Loops;
using Skep.Store;

namespace Skep.Manager.Metering;

/// <summary>
/// Keeps usage data while this manager is the leader, and frees it afterwards. None of it goes through consensus, where a large cluster's
/// reports would outweigh all other writes. So a new leader starts with only the <see cref="SharedHistory"/>.
/// </summary>
internal sealed class UsageKeeper(ClusterStore store, TimeProvider time, ILogger<UsageKeeper> logger) : ManagerLoop(time, logger)
{
    private const long PeriodMs = UsageLimits.PeriodSeconds * 1000;

    private volatile KeptUsage? _kept;

    public SharedHistory Shared { get; } = new(store, time);

    /// <summary>The requests and errors per second on a service's routes; null if they are unknown.</summary>
    public Func<string, (double Requests, double Errors)?> RequestsOf { get; set; } = static _ => null;

    /// <summary>Null unless this manager is the leader.</summary>
    public KeptUsage? Kept => _kept;

    protected override async Task RunAsync(CancellationToken ct)
    {
        KeptUsage kept = _kept = new KeptUsage(store, Time, Shared);
        try
        {
            while (true)
            {
                // Aims at the middle of the next step, so that a timer that is early or late skips none.
                long untilNextStep = PeriodMs - (Time.GetUtcNow().ToUnixTimeMilliseconds() % PeriodMs);
                await Task.Delay(TimeSpan.FromMilliseconds(untilNextStep + (PeriodMs / 2)), Time, ct);
                kept.TakeSample(RequestsOf);
            }
        }
        finally
        {
            _kept = null;
        }
    }
}

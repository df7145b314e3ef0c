using Skep.DataPlane.Balancing.Flows;
using Skep.DataPlane.Balancing.Pipeline;
using Skep.DataPlane.Capture;

namespace Skep.DataPlane.Workers;

/// <summary>A worker, independent of how it waits.</summary>
internal interface IBalancerWorker : IDisposable
{
    /// <inheritdoc cref="BalancerWorker{TWait}.Counters"/>
    BalancerCounters Counters { get; }

    /// <summary>Its flows. Other threads may read the counts, and check whether a flow seems to exist.</summary>
    FlowTable FlowTable { get; }

    /// <summary>The number of rounds so far. After another round, the worker no longer uses an earlier capture tap.</summary>
    long Rounds { get; }

    /// <summary>Shows all frames to a tap from the next burst on; null to stop.</summary>
    void CaptureBy(CaptureTap? tap);

    /// <summary>Connects the worker with others, before it runs. The worker disposes <paramref name="peers"/>.</summary>
    void Join(WorkerPeers peers);

    /// <inheritdoc cref="BalancerWorker{TWait}.Run"/>
    void Run(CancellationToken stop);
}

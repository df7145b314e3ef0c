using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Skep.Manager.Loops;
using Skep.Manager.Orchestration;
using Skep.Manager.Why;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Stacks;

/// <summary>Carries out <see cref="StopOrder"/>. All its state is in the services' labels, so any leader can continue.</summary>
internal sealed class StopSequencer(ClusterStore store, ClusterDigest digest, TimeProvider time) : StoreWorker
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    private readonly HashSet<string?> _stacks = [];
    private DateTimeOffset _due;

    public override DateTimeOffset? NextWake => _stacks.Count == 0 ? null : _due;

    public override void Load(IStoreLists view)
    {
        _stacks.Clear();
        _stacks.UnionWith(view.List<Service>().Where(IsWaiting).Select(StoredDeployments.StackOf));
    }

    public override bool Concerns(StoreChange change) => change.Object is Service;

    // The marks of a large stack take several commits, and the order needs all of them.
    public override void Observe(StoreCommit commit)
    {
        foreach (Service service in commit.Changes.Select(static change => change.Object).OfType<Service>().Where(IsWaiting))
        {
            if (_stacks.Add(StoredDeployments.StackOf(service)))
            {
                _due = time.GetUtcNow() + Interval;
            }
        }
    }

    public override async Task StepAsync(CancellationToken ct)
    {
        if (NextWake is not { } wake || wake > time.GetUtcNow())
        {
            return;
        }
        _due = time.GetUtcNow() + Interval;
        ILookup<string?, Service> byStack =
            store.CaptureLists().List<Service>().Where(s => _stacks.Contains(StoredDeployments.StackOf(s))).ToLookup(
                StoredDeployments.StackOf);
        _stacks.RemoveWhere(stack => !byStack[stack].Any(IsWaiting));
        WhySnapshot cluster = digest.Snapshot();
        foreach (string? stack in _stacks)
        {
            StoredDeployment? deployment = stack is null ? null : store.Read(view => StoredDeployments.Find(view, stack));
            await store.BatchAsync([.. new StopOrder([.. byStack[stack]], deployment, cluster).Next()], Advance, ct);
        }
    }

    private static bool IsWaiting(Service service) => service.Spec?.StopPhase() is StoppedServices.Stopping or StoppedServices.Starting;

    private static void Advance(WriteTransaction tx, (Service Seen, string? Phase) next)
    {
        if (tx.Get<Service>(next.Seen.Id) is { } service && service.Spec.StopPhase() == next.Seen.Spec.StopPhase())
        {
            ServiceData.SetLabel(tx, service, SkepLabels.Stopped, next.Phase);
        }
    }
}

/// <summary>Runs the <see cref="StopSequencer"/>.</summary>
internal sealed class StopSequencerLoop(ClusterStore store, StopSequencer sequencer, TimeProvider time, ILogger logger)
    : StoreWorkerLoop(store, sequencer, time, logger);

using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.Logging;
using Skep.Manager.Loops;
using Skep.Manager.Why;
using Skep.Store;
using Skep.V1;
using State = Skep.V1.DeploymentStep.Types.State;

namespace Skep.Manager.Stacks;

/// <summary>Carries out the running deployments. All their state is in the store, so any leader can continue them.</summary>
/// <param name="gate">Held by whoever changes a stack, so that no step is applied between a call's plan and its commit.</param>
internal sealed class Deployer(
    ClusterStore store, ClusterDigest digest, SuccessorImages images, SemaphoreSlim gate, TimeProvider time, ILogger logger) : StoreWorker
{
    private static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(100);

    // For what changes without a commit to the service: monitor periods, timeouts and the state of nodes.
    private static readonly TimeSpan MaxInterval = TimeSpan.FromSeconds(1);

    private readonly SortedSet<string> _running = new(StringComparer.Ordinal);
    private readonly HashSet<string> _watchedServices = new(StringComparer.Ordinal);
    private DateTimeOffset _lastRun = DateTimeOffset.MinValue;
    private bool _hasChanges;

    public override DateTimeOffset? NextWake => _running.Count == 0 ? null : _lastRun + (_hasChanges ? MinInterval : MaxInterval);

    public override void Load(IStoreLists view)
    {
        _running.Clear();
        images.KeepOnly(_running);
        _running.UnionWith(StoredDeployments.Kind.All(view).Where(static d => IsRunning(d.Value)).Select(static d => d.Value.Stack));
        _lastRun = DateTimeOffset.MinValue;
    }

    public override bool Concerns(StoreChange change) => change.Object is SwarmTask or Service or Resource;

    public override void Observe(StoreCommit commit)
    {
        foreach (StoreChange change in commit.Changes)
        {
            switch (change.Object)
            {
                case SwarmTask task when _watchedServices.Contains(task.ServiceId):
                case Service service when _watchedServices.Contains(service.Id):
                    _hasChanges = true;
                    break;
                case Resource resource when StoredDeployments.Kind.Read(resource) is { Value: var deployment } && IsRunning(deployment):
                    _running.Add(deployment.Stack);
                    _hasChanges = true;
                    break;
            }
        }
    }

    public override async Task StepAsync(CancellationToken ct)
    {
        if (NextWake is not { } wake || wake > time.GetUtcNow())
        {
            return;
        }
        _hasChanges = false;
        _watchedServices.Clear();
        foreach (string stack in _running.ToList())
        {
            await gate.WaitAsync(ct);
            try
            {
                await AdvanceAsync(stack, ct);
            }
            finally
            {
                gate.Release();
            }
        }
        images.KeepOnly(_running);
        _lastRun = time.GetUtcNow();
    }

    private static bool IsRunning(StoredDeployment deployment) => deployment.State == Deployment.Types.State.Running;

    private async Task AdvanceAsync(string stack, CancellationToken ct)
    {
        if (store.Read(view => StoredDeployments.Find(view, stack)) is not { } before || !IsRunning(before))
        {
            _running.Remove(stack);
            return;
        }
        _watchedServices.UnionWith(before.Steps.Where(static s => s.State == State.Applied).Select(static s => s.ServiceId));
        WhySnapshot cluster = digest.Snapshot();
        List<StepChange> changes = NextSteps.Of(
            before,
            step => StepProgress.Of(step, cluster),
            takeover => images.ProgressOf(before, takeover, ct),
            serviceId => cluster.Service(serviceId) is not null,
            cluster.Now);
        if (changes.Count == 0)
        {
            return;
        }
        StoredDeployment? after = null;
        await store.UpdateAsync(tx => after = StepWriter.Write(tx, before, changes, time.GetUtcNow().ToTimestamp()), ct);
        if (after is not null)
        {
            Log(before, after);
        }
    }

    private void Log(StoredDeployment before, StoredDeployment after)
    {
        foreach ((StoredStep old, StoredStep step) in before.Steps.Zip(after.Steps))
        {
            if (step.State == State.Failed && old.State != State.Failed)
            {
                StackLog.Failed(logger, after.Number, after.Stack, step.Service, step.Message);
            }
            else if (step.IsStuck && !old.IsStuck)
            {
                StackLog.Stuck(logger, after.Number, after.Stack, step.Service, step.Message);
            }
            else if (old.AppliedAt is null && step is { AppliedAt: not null, Action: not PlannedObject.Types.Action.None })
            {
                string action = step.Action.ToString().ToLowerInvariant();
                StackLog.Applied(logger, after.Number, after.Stack, action, step.Service);
            }
        }
        if (after.State == Deployment.Types.State.Succeeded)
        {
            StackLog.Succeeded(logger, after.Number, after.Stack);
        }
    }
}

/// <summary>Runs the <see cref="Deployer"/>.</summary>
internal sealed class DeployerLoop(ClusterStore store, Deployer deployer, TimeProvider time, ILogger logger)
    : StoreWorkerLoop(store, deployer, time, logger);

using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Skep.Manager.Orchestration;
using Skep.Manager.Orchestration.Updates;
using Skep.Manager.Routing.Routers;
using Skep.Specs;
using Skep.Specs.Routes;
using Skep.Store;
using Skep.V1;
using Phase = Skep.V1.StoredCanary.Types.Phase;

namespace Skep.Manager.Rollouts;

/// <summary>Carries out the verdicts on canaries. All its state is in the store.</summary>
internal sealed partial class CanarySupervisor(
    ClusterStore store, Func<string, ServiceTraffic> trafficOf, TimeProvider time, ILogger logger)
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    public async Task StepAsync(CancellationToken ct)
    {
        foreach (string id in store.Read(static view => Canaries.Stored.Keys(view).ToList()))
        {
            ServiceSnapshot seen = store.Read(view => ServiceSnapshot.Of(id, view, null));
            if (Canaries.HoldsBack(seen.Canary, seen.Service))
            {
                await JudgeAsync(seen, seen.Service!, seen.Canary, ct);
            }
            else if (Canaries.PhaseOf(seen.Canary, seen.Service) == Phase.Ended
                && !seen.Tasks.Any(t => t.DesiredState < TaskState.Remove && seen.Canary?.Slots.Contains(t.Slot) == true))
            {
                await RetireAsync(seen, ct);
            }
        }
    }

    // The baseline outlives rejected canaries while their errors are in the traffic. A retry would otherwise take those for normal.
    private async Task RetireAsync(ServiceSnapshot seen, CancellationToken ct)
    {
        if (seen is not { Canary: { HasBaselineErrorRatio: true, Phase: not Phase.Promoted } canary, Service.Meta.UpdatedAt: { } changed }
            || time.GetUtcNow() - changed.ToDateTimeOffset() > CanaryVerdict.TrafficMemory)
        {
            await TryWriteAsync(seen, tx => Canaries.Stored.Remove(tx, seen.ServiceId), ct);
        }
        else if (canary.Slots.Count > 0)
        {
            var baseline = new StoredCanary { Phase = Phase.Ended, BaselineErrorRatio = canary.BaselineErrorRatio };
            await TryWriteAsync(seen, tx => Canaries.Stored.Put(tx, seen.ServiceId, baseline), ct);
        }
    }

    private async Task JudgeAsync(ServiceSnapshot seen, Service service, StoredCanary canary, CancellationToken ct)
    {
        // A stop ends the canaries too, which is no fault of theirs.
        if (service.Spec.StopPhase() is not null)
        {
            return;
        }
        ServiceTraffic? traffic = ServiceRoutes.MayHave(service.Spec) ? trafficOf(service.Id) : null;
        bool HasCanaryRun() => seen.Tasks.Any(t => canary.Slots.Contains(t.Slot) && t.Observed() >= TaskState.Running);
        if (traffic is { IsComplete: true } or { Requests: > 0 } && !canary.InheritsBaseline
            && (!canary.HasBaselineErrorRatio || (canary.BaselineErrorRatio != traffic.ErrorRatio && !HasCanaryRun())))
        {
            canary.BaselineErrorRatio = traffic.ErrorRatio;
            await TryWriteAsync(seen, tx => Canaries.Stored.Put(tx, service.Id, canary), ct);
        }
        DateTimeOffset now = time.GetUtcNow();
        (CanaryStep step, string message, _) = CanaryVerdict.Of(seen, traffic, now);
        if ((step != CanaryStep.Wait || message != service.UpdateStatus.Message) && await TryWriteAsync(seen, Write, ct))
        {
            LogLevel level = step is CanaryStep.Fail or CanaryStep.RollBack ? LogLevel.Warning : LogLevel.Information;
            LogVerdict(logger, level, service.Spec.Annotations.Name, step == CanaryStep.Promote ? "its canaries are promoted" : message);
        }

        void Write(WriteTransaction tx)
        {
            if (step == CanaryStep.Promote)
            {
                Canaries.Promote(tx, service, canary, now);
                return;
            }
            if (step == CanaryStep.Fail)
            {
                Canaries.Stored.Put(tx, service.Id, new(canary) { Phase = Phase.Failed });
            }
            UpdateTransition transition = step == CanaryStep.RollBack ? UpdateTransition.RollBack : UpdateTransition.Pause;
            PlanWriter.Write(tx, new UpdateStep(service.Id, service.Spec, transition, message), now);
        }
    }

    private async Task<bool> TryWriteAsync(ServiceSnapshot seen, Action<WriteTransaction> write, CancellationToken ct)
    {
        bool isUnchanged = false;
        await store.UpdateAsync(
            tx =>
            {
                isUnchanged = Equals(tx.Get<Service>(seen.ServiceId), seen.Service);
                if (isUnchanged)
                {
                    write(tx);
                }
            },
            ct);
        return isUnchanged;
    }

    [LoggerMessage(EventId = 1401, Message = "Service {Service}: {Verdict}")]
    private static partial void LogVerdict(ILogger logger, LogLevel level, string service, string verdict);
}

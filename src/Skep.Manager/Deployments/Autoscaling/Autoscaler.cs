using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Manager.Orchestration.Revisions;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Notations;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Autoscaling;

/// <summary>
/// Sets the replicas of services that have an autoscaling policy. It changes neither their spec version nor what a rollback returns to.
/// </summary>
internal sealed partial class Autoscaler(ClusterStore store, LoadMeter meter, TimeProvider time, ILogger logger)
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(UsageLimits.PeriodSeconds);

    private const int MaxChangesShown = 3;

    private readonly long _origin = time.GetTimestamp();

    // By the service's ID. Each step replaces it, so queries need no lock.
    private volatile Dictionary<string, Scaled> _services = [];

    /// <summary>Forgets all decisions, and returns the step.</summary>
    public Func<CancellationToken, Task> Begin()
    {
        _services = [];
        return StepAsync;
    }

    /// <summary>The latest decision, and the latest changes under this leader.</summary>
    public IEnumerable<Reason> NotesOf(Service service) => SkepLabels.Of(service).Autoscaling is null ? []
        : (_services.GetValueOrDefault(service.Id) is { } known ? known.Changes.Prepend(known.Status) : ["has not decided yet"])
            .Select(static text => new Reason { Kind = Reason.Types.Kind.Autoscaling, Summary = $"the autoscaler {text}" });

    private async Task StepAsync(CancellationToken ct)
    {
        Dictionary<string, Scaled> next = [];
        foreach (Service service in store.Read(static view => view.List<Service>().ToArray()))
        {
            if (service.Spec.Replicated is not null && SkepLabels.Of(service).Autoscaling is { } policy)
            {
                next[service.Id] = await ScaleAsync(service, policy, _services.GetValueOrDefault(service.Id) ?? new(new(), "", []), ct);
            }
        }
        _services = next;
    }

    private async Task<Scaled> ScaleAsync(Service service, AutoscalePolicy policy, Scaled known, CancellationToken ct)
    {
        ulong present = service.Spec.Replicated.Replicas;
        if (service.Spec.IsStopped())
        {
            return known with { Rule = new(), Status = "is paused while the service is stopped" };
        }
        if (present == 0 || service.HasUnfinishedUpdate())
        {
            return known with { Rule = new(), Status = $"is paused {(present == 0 ? "at 0 replicas" : "until the update is complete")}" };
        }
        DateTimeOffset now = time.GetUtcNow();
        SwarmTask[] tasks = store.Read(view => view.TasksByService(service.Id).ToArray());
        (ulong replicas, string why) =
            known.Rule.Decide(policy, present, [.. meter.Measure(service, policy, tasks, now)], time.GetElapsedTime(_origin));
        known = known with { Status = $"wants {UserText.Count(replicas, "replica")}: {why}" };
        bool isWritten = false;
        if (replicas != present)
        {
            await store.UpdateAsync(tx => isWritten = TryWrite(tx, service, replicas, now), ct);
        }
        if (!isWritten)
        {
            return known;
        }
        LogScaled(logger, service.Spec.Annotations.Name, present, replicas, why);
        string change = $"scaled from {present} to {replicas} at {now:u}: {why}";
        return known with { Changes = [change, .. known.Changes.Take(MaxChangesShown - 1)] };
    }

    private static bool TryWrite(WriteTransaction tx, Service seen, ulong replicas, DateTimeOffset now)
    {
        if (!seen.Equals(tx.Get<Service>(seen.Id)))
        {
            return false;
        }
        Service scaled = seen.Clone();
        scaled.Spec.Replicated.Replicas = replicas;
        if (scaled.PreviousSpec?.Replicated is { } previous && SkepLabels.Requested(scaled.PreviousSpec).Autoscaling is { } policy)
        {
            previous.Replicas = policy.Keep(previous.Replicas, replicas);
        }
        ServiceRevisions.Record(tx, seen, scaled, ChangeAuthor.Autoscaler, now);
        tx.Update(scaled);
        return true;
    }

    [LoggerMessage(EventId = 1402, Level = LogLevel.Information, Message = "Scaled service {Service} from {From} to {To} replicas: {Why}")]
    private static partial void LogScaled(ILogger logger, string service, ulong from, ulong to, string why);

    private sealed record Scaled(ScalingRule Rule, string Status, string[] Changes);
}

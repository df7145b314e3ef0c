using Docker.Swarmkit.V1;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Stacks;

/// <summary>The last deployments of each stack. The outcome of the latest is in its own record until the next one starts.</summary>
internal static class DeploymentHistory
{
    /// <summary>More than the record of a stack takes.</summary>
    public const int MaxBytes = MaxKept * (MaxChangeBytes + 4096);

    private const int MaxKept = 10;
    private const int MaxChangeBytes = 16 * 1024;
    private const int MaxFields = 20;

    private static readonly StoredKind<StackHistory> Stored = new("skep.stack-history.v1", StackHistory.Parser);

    public static StackHistory Of(IStoreView view, StoredDeployment latest)
    {
        StackHistory history = Stored.Find(view, StoredDeployments.KeyOf(latest.Stack)) ?? new() { Deployments = { new Deployment() } };
        history.Deployments[0].MergeFrom(DeploymentText.Summary(latest));
        return history;
    }

    /// <summary>Adds a deployment that is about to replace the stored one.</summary>
    public static void Add(WriteTransaction tx, StoredDeployment deployment, StackPlan plan)
    {
        StackHistory earlier = StoredDeployments.Find(tx, deployment.Stack) is { } previous ? Of(tx, previous) : new();
        if (earlier.Deployments is [{ State: Deployment.Types.State.Running } superseded, ..])
        {
            (superseded.State, superseded.EndedAt) = (Deployment.Types.State.Failed, deployment.StartedAt);
            superseded.Message = $"deployment {deployment.Number} replaced it before it had ended";
        }
        List<PlannedObject> changes =
            [.. plan.Objects.Where(static o => o.Action is not (PlannedObject.Types.Action.None or PlannedObject.Types.Action.Keep))];
        int bytes = 0;
        var entry = new Deployment { Author = deployment.Author };
        entry.Changes.Add(changes.Select(InShort).TakeWhile(o => (bytes += o.CalculateSize()) <= MaxChangeBytes));
        entry.MoreChanges = (uint)(changes.Count - entry.Changes.Count);
        Stored.Put(tx, StoredDeployments.KeyOf(deployment.Stack), new() { Deployments = { entry, earlier.Deployments.Take(MaxKept - 1) } });
    }

    /// <summary>Removes the histories of removed stacks. The caller holds the gate of stacks.</summary>
    public static Task SweepAsync(ClusterStore store, CancellationToken ct) =>
        store.BatchAsync(store.Read(static v => Stored.Keys(v).Except(StoredDeployments.Kind.Keys(v)).ToList()), Stored.Remove, ct);

    private static PlannedObject InShort(PlannedObject planned) => new()
    {
        Kind = planned.Kind,
        Action = planned.Action,
        Plan = new()
        {
            Name = planned.Plan.Name,
            Changes = { planned.Plan.Changes.Take(planned.Action == PlannedObject.Types.Action.Update ? MaxFields : 0) },
        },
    };
}

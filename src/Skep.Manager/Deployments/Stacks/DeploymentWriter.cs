using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.Control;
using Skep.Specs.Stacks;
using Skep.Specs.Validation;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Stacks;

/// <summary>
/// Stores a planned deployment, in several transactions if it is large. The first writes a draft that lists the new objects, and the last
/// replaces the draft with the deployment. <see cref="StackSweeper"/> undoes a series that stops in between.
/// </summary>
internal static class DeploymentWriter
{
    private const int MaxBatchBytes = ClusterStore.MaxTransactionBytes * 3 / 4;

    // What an object adds to its content in the log.
    private const int OverheadBytes = 512;

    /// <summary>Validates a network, secret or config.</summary>
    public static SpecErrors Check(IStoreObject declared) => declared switch
    {
        Network network => NetworkRules.Check(network.Spec),
        Secret secret => FileRules.Check(secret.Spec),
        _ => FileRules.Check(((Config)declared).Spec),
    };

    /// <summary>Creates a network, secret or config; null if there are errors.</summary>
    public static IStoreObject? Create(Admission admission, IStoreObject wanted) => wanted switch
    {
        Network network => admission.CreateNetwork(network.Spec, network.Id),
        Secret secret => admission.CreateSecret(secret.Spec, secret.Id),
        _ => admission.CreateConfig(((Config)wanted).Spec, wanted.Id),
    };

    /// <exception cref="RpcException">The cluster has changed since the plan.</exception>
    /// <exception cref="StoreException">A transaction was refused.</exception>
    public static async Task WriteAsync(ClusterStore store, PlannedDeployment planned)
    {
        StoredDeployment deployment = planned.Deployment;
        var draft = new StoredDraft { ObjectIds = { planned.Created.Select(static o => o.Id) } };
        var writes = new Queue<(int Bytes, Action<WriteTransaction> Write)>();
        writes.Enqueue((draft.CalculateSize(), tx => StoredDeployments.Drafts.Put(tx, deployment.Id, draft)));
        foreach (IStoreObject wanted in planned.Created)
        {
            writes.Enqueue((wanted.CalculateSize(), tx => Create(tx, wanted)));
        }
        foreach ((int step, ServiceSpec spec) in planned.Specs)
        {
            writes.Enqueue(
                (spec.CalculateSize(), tx => StoredDeployments.Specs.Put(tx, StoredDeployments.SpecKeyOf(deployment, step), spec)));
        }
        writes.Enqueue((KeptDeployments.MaxBytes, tx => KeptDeployments.Set(tx, deployment, planned.Keeping.Compressed)));
        int recordBytes = deployment.CalculateSize() + planned.Access.After.CalculateSize() + (planned.Directories?.CalculateSize() ?? 0);
        writes.Enqueue((recordBytes + planned.Installation.SizeBytes + DeploymentHistory.MaxBytes, Commit));
        for (bool isFirst = true; writes.Count > 0; isFirst = false)
        {
            await store.UpdateAsync(tx =>
            {
                // Another manager may have led in between.
                if ((!isFirst && StoredDeployments.Drafts.Find(tx, deployment.Id) is null)
                    || StoredDeployments.Find(tx, deployment.Stack)?.Id != planned.Previous?.Id)
                {
                    throw Changed("the leader has changed");
                }
                if (WasTakenSincePlan(tx, planned))
                {
                    throw Changed("another team has taken the stack's name");
                }
                do
                {
                    writes.Dequeue().Write(tx);
                }
                while (writes.TryPeek(out (int Bytes, Action<WriteTransaction>) next) && tx.ChangeCount < ClusterStore.MaxChanges - 8
                    && tx.SizeBytes + next.Bytes + OverheadBytes <= MaxBatchBytes);
            });
        }

        void Create(WriteTransaction tx, IStoreObject wanted)
        {
            var errors = new SpecErrors();
            _ = DeploymentWriter.Create(new(tx, errors, deployment.StartedAt), wanted) ?? throw Changed(errors.All[0].Message);
        }

        void Commit(WriteTransaction tx)
        {
            if (!planned.Access.TryWrite(tx))
            {
                throw Changed("the stack's volumes or grants have changed");
            }
            planned.Backups.Write(tx);
            planned.Installation.Write(tx);
            StoredDeployments.Drafts.Remove(tx, deployment.Id);
            DeploymentHistory.Add(tx, planned);
            StoredDeployments.Put(tx, deployment);
            if (planned.Directories is { } directories)
            {
                StoredDeployments.Directories.Put(tx, StoredDeployments.KeyOf(deployment.Stack), directories);
            }
        }
    }

    // A single object can enter a stack at any time, while deployments wait for each other.
    private static bool WasTakenSincePlan(IStoreView view, PlannedDeployment planned)
    {
        if (planned is not { Previous: null, Deployment: { AnyLabel.Count: > 0 } first })
        {
            return false;
        }
        IEnumerable<IStoreObject> others = StoredDeployments.MembersByStack(view)[first.Stack]
            .ExceptBy(planned.Created.Select(static own => own.Id), static member => member.Id);
        return !StackOwnership.Admits(planned.Access.Before, [.. others], null, first.AnyLabel);
    }

    private static RpcException Changed(string what) =>
        new(new(StatusCode.Aborted, $"the deployment did not start: {what}; deploy the stack again"));
}

using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Manager.Control;
using Skep.Manager.Orchestration;
using Skep.Manager.Orchestration.Revisions;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Routes;
using Skep.Specs.Stacks;
using Skep.Specs.Validation;
using Skep.Store;
using Skep.V1;
using Action = Skep.V1.PlannedObject.Types.Action;
using State = Skep.V1.DeploymentStep.Types.State;

namespace Skep.Manager.Stacks;

/// <summary>Writes the changes of steps. A service changes in the same transaction as its step, so no step is applied twice.</summary>
internal static class StepWriter
{
    /// <summary>Writes as many of the changes as fit into the transaction.</summary>
    /// <returns>The new state; null, without a change, if the deployment is not the one that the changes were decided for.</returns>
    public static StoredDeployment? Write(WriteTransaction tx, StoredDeployment decidedFor, List<StepChange> changes, Timestamp now)
    {
        if (StoredDeployments.Find(tx, decidedFor.Stack) is not { } deployment || !deployment.Equals(decidedFor))
        {
            return null;
        }
        long recordBytes = deployment.CalculateSize();
        HashSet<uint> replaced = [];
        foreach (StepChange change in changes)
        {
            StoredStep step = deployment.Steps[change.Step];
            bool starts = step.State == State.Waiting && change.State == State.Applied;
            string key = StoredDeployments.SpecKeyOf(deployment, change.Step);
            ServiceSpec? spec = starts ? StoredDeployments.Specs.Find(tx, key) : null;
            Service? stored = tx.Get<Service>(step.ServiceId);
            recordBytes += 1024;
            long bytes = tx.SizeBytes + recordBytes + (spec is null ? 0 : (2 * spec.CalculateSize()) + (stored?.CalculateSize() ?? 0));

            // The claims of a service's routes may need the rest of the transaction.
            int maxChanges = ServiceRoutes.MayHave(spec) ? ClusterStore.MaxChanges / 4 : ClusterStore.MaxChanges - 12;
            if (change != changes[0] && (tx.ChangeCount > maxChanges || bytes > ClusterStore.MaxTransactionBytes * 3 / 4))
            {
                break;
            }
            (step.State, step.Message, step.IsStuck) = (change.State, DeploymentText.Cut(change.Message), change.IsStuck);
            if (!starts)
            {
                continue;
            }
            StoredDeployments.Specs.Remove(tx, key);
            if (Apply(tx, deployment, step, spec, now) is { } failure)
            {
                (step.State, step.Message) = (State.Failed, DeploymentText.Cut(failure));
                continue;
            }
            (step.AppliedAt, step.OwesRestart) = (now, false);
            if (step.ReplacesTasks)
            {
                replaced.Add((uint)change.Step);
            }
        }
        foreach (StoredStep step in deployment.Steps.Where(s => s.DependsOn.Any(d => d.Restart && replaced.Contains(d.Step))))
        {
            step.OwesRestart = step.ReplacesTasks;
        }
        EndIfOver(deployment, now);
        StoredDeployments.Put(tx, deployment);
        return deployment;
    }

    /// <summary>Ends a deployment whose steps have all ended.</summary>
    public static void EndIfOver(StoredDeployment deployment, Timestamp now)
    {
        deployment.State = NextSteps.StateOf(deployment.Steps);
        if (deployment.State != Deployment.Types.State.Running)
        {
            deployment.EndedAt = now;
            deployment.RetiredFiles.Add(deployment.State == Deployment.Types.State.Succeeded ? deployment.PrunedFiles : []);
            deployment.PrunedFiles.Clear();
        }
    }

    // Tasks mount only those volumes of the label that a leader has recorded too.
    private static void KeepRestoredVolumes(WriteTransaction tx, Service service, string label, Timestamp now)
    {
        var restored = new ServiceSpec { Annotations = new() { Labels = { [SkepLabels.ImageVolumes.Name] = label } } };
        service.Spec = DataLabels.Copy([SkepLabels.ImageVolumes], restored, service.Spec);
        ServiceData.Change(tx, service, found =>
        {
            found.KeptVolumes.Add(
                [.. SkepLabels.Requested(restored).KeptVolumes.Select(static kept => kept.Name).Except(found.KeptVolumes)]);
            found.KeptAt = now;
        });
    }

    // Returns why the step's action is not possible, or null.
    private static string? Apply(WriteTransaction tx, StoredDeployment deployment, StoredStep step, ServiceSpec? spec, Timestamp now)
    {
        Service? stored = tx.Get<Service>(step.ServiceId);
        bool isGone = step.Action == Action.Remove && stored is null;
        if (step.Action is not (Action.Create or Action.None) && !isGone && StepProgress.ChangeOf(step, stored) is { } change)
        {
            return change;
        }
        if (step.Action == Action.Remove)
        {
            if (!isGone)
            {
                tx.Remove<Service>(step.ServiceId);
                ServiceRevisions.RecordRemoval(tx, step.ServiceId, new(deployment.Author));
                StackVolumes.ForgetPredecessor(tx, stored!);
            }
            (step.State, step.Message) = (State.Done, "removed");
        }
        if (step.Action is Action.None or Action.Remove)
        {
            return null;
        }
        if (spec is null)
        {
            return "its planned spec is missing from the store: deploy the stack again";
        }
        SpecErrors errors = ServiceRules.Check(spec);
        var scope = new LabelScope(deployment.AnyLabel);

        // The plan has checked that no two services end up with the same route.
        var admission = new Admission(tx, errors, now, scope)
        {
            Routes = new(tx, scope) { SpecAfter = static _ => null },
            Author = new(deployment.Author, deployment.Number),
        };
        Service? service = stored is null
            ? admission.CreateService(spec)
            : admission.UpdateService(new() { ServiceId = stored.Id, ServiceVersion = stored.Meta.Version, Spec = spec });
        if (service is null)
        {
            return $"the cluster has changed since the plan was made: {errors.All[0].Message}";
        }

        // Running a job again or resuming an update must not cost the spec that a rollback returns to.
        if (stored is { PreviousSpec: not null } && service.Spec.Equals(DataLabels.Copy([SkepLabels.Stopped], service.Spec, stored.Spec)))
        {
            service.PreviousSpec = DataLabels.Copy([SkepLabels.Stopped], service.Spec, stored.PreviousSpec);
            service.PreviousSpecVersion = stored.PreviousSpecVersion;
        }
        if (step.ImageVolumes.Length > 0)
        {
            KeepRestoredVolumes(tx, service, step.ImageVolumes, now);
        }
        (step.ServiceId, step.SpecVersion) = (service.Id, StackObjects.SpecVersionOf(service));

        // A service that is stopped for a takeover has a second step, which removes it.
        if (step.Takeover is not null)
        {
            deployment.Steps.FirstOrDefault(s => s.Action == Action.Remove && s.ServiceId == service.Id)?.SpecVersion = step.SpecVersion;
        }
        return null;
    }
}

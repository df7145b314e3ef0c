using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.VolumeOperations;
using Skep.Manager.Why;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Stacks;
using Skep.Store;
using Skep.V1;
using RowState = Skep.V1.ServiceRow.Types.State;
using StepState = Skep.V1.DeploymentStep.Types.State;

namespace Skep.Manager.Stacks;

/// <summary>Marks the services of a stack for <see cref="StopSequencer"/>. A call that is interrupted can be repeated.</summary>
internal static class StackStops
{
    public static async Task<StopStackResponse> StopAsync(ClusterStore store, StopStackRequest request, WhySnapshot cluster)
    {
        // A service that has done its work and exited would do it again at the start.
        List<Service> services = ServicesOf(store, request.Name, request.AnyLabel).FindAll(service =>
            service.Spec.CanBeStopped() && (service.Spec.IsJob() || cluster.HealthOf(service).State != RowState.Complete));
        List<string> losses = store.Read(view => services.Where(static s => !s.Spec.IsStopped()).SelectMany(
            service => ServiceData.UnkeptPaths(view, service).Select(path => $"{UserText.Short(path)} of {NameOf(service)}")).ToList());
        if (losses.Count > 0 && !request.Force)
        {
            throw Refusal.Precondition(
                $"data in volumes that only an image declares is deleted with the tasks: {UserText.List(losses)}. "
                + "swarmctl service why shows how to keep it. To stop nevertheless, add --force");
        }
        var response = new StopStackResponse();
        await store.UpdateAsync(tx => response.Warnings.Add(EndDeployment(tx, request, cluster.Now.ToTimestamp())));
        response.Warnings.Add(services.Where(static s => s.HasUnfinishedUpdate() || s.IsPausedByFailure()).Select(static service =>
            $"the update of {NameOf(service)} is not complete, so its tasks may start with the new spec: roll it back if that is wrong"));
        response.Services.Add(await MarkAsync(store, services, static phase => phase switch
        {
            null => StoppedServices.Stopping,
            StoppedServices.Starting => StoppedServices.Stopped,
            _ => phase,
        }));
        return response;
    }

    public static async Task<StopStackResponse> StartAsync(ClusterStore store, GetStackRequest request)
    {
        List<Service> services = ServicesOf(store, request.Name, request.AnyLabel);
        if (store.Read(view => IncompleteRestores.WhyBlocked(view, request.Name)) is { } blocked)
        {
            throw Refusal.Precondition(blocked);
        }
        List<string> marked = await MarkAsync(store, services, static phase => phase switch
        {
            StoppedServices.Stopped => StoppedServices.Starting,
            StoppedServices.Stopping => null,
            _ => phase,
        });
        await store.UpdateAsync(tx => IncompleteRestores.NoteStart(tx, request.Name));
        return new() { Services = { marked } };
    }

    private static string NameOf(Service service) => service.Spec.Annotations.Name;

    private static List<Service> ServicesOf(ClusterStore store, string stack, IReadOnlyCollection<string> anyLabel)
    {
        if (store.Read(static view => FinalizedRelease.WhyNot(view, Feature.StoppedServices, "stopping a stack")) is { } why)
        {
            throw Refusal.Precondition(why);
        }
        var scope = new LabelScope(anyLabel);
        List<Service> services =
        [
            .. store.CaptureLists().List<Service>().Where(s => StoredDeployments.StackOf(s) == stack && scope.Allows(s.Spec.Annotations))
                .OrderBy(NameOf, StringComparer.Ordinal),
        ];
        return services.Count > 0 ? services : throw StacksService.NotFound(stack);
    }

    // Its remaining steps would start services again. Returns the warning.
    private static string[] EndDeployment(WriteTransaction tx, StopStackRequest request, Timestamp now)
    {
        if (StoredDeployments.Find(tx, request.Name) is not { State: Deployment.Types.State.Running } deployment)
        {
            return [];
        }
        if (!StackOwnership.MayInterrupt(deployment, StoredDeployments.MembersByStack(tx)[request.Name], request.AnyLabel))
        {
            throw Refusal.Denied(DeploymentText.BlockedByOthers(request.Name));
        }
        foreach (StoredStep step in deployment.Steps.Where(static step => step.State is StepState.Waiting or StepState.Applied))
        {
            (step.State, step.Message, step.IsStuck) = (StepState.Failed, "the stack was stopped during the deployment", false);
        }
        StepWriter.EndIfOver(deployment, now);
        StoredDeployments.Put(tx, deployment);
        return [$"deployment {deployment.Number} was in progress, and has failed: deploy the stack again to complete it"];
    }

    private static async Task<List<string>> MarkAsync(ClusterStore store, List<Service> services, Func<string?, string?> next)
    {
        List<string> changed = [];
        await store.BatchAsync(services, (tx, seen) =>
        {
            if (tx.Get<Service>(seen.Id) is { } service && next(service.Spec.StopPhase()) != service.Spec.StopPhase())
            {
                ServiceData.SetLabel(tx, service, SkepLabels.Stopped, next(service.Spec.StopPhase()));
                changed.Add(NameOf(service));
            }
        });
        return changed;
    }
}

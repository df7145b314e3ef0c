using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.Pins;
using Skep.Manager.Why;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.Specs.Stacks;
using Skep.Specs.Validation;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Stacks;

/// <summary>Adds to a plan the errors and warnings that concern the whole request, and none of its objects.</summary>
internal sealed class RequestChecks(
    ClusterStore store, WhySnapshot cluster, DeployStackRequest request, StackObjects objects, ResolvedStack stack,
    PlannedDeployment result)
{
    private readonly LabelScope _scope = new(request.AnyLabel);

    public void CheckRequest()
    {
        var errors = new SpecErrors();
        if (StackLimits.WhyInvalidName(request.Stack.Name) is { } invalid)
        {
            errors.Add("name", invalid);
        }
        errors.AddIf(
            request.Timeout is { Seconds: < 1 or > 7 * 24 * 3600 } or { Nanos: < 0 or > 999_999_999 },
            "timeout",
            "invalid timeout: expected 1 second to 7 days");
        errors.AddIf(
            stack.Services.Count == 0,
            "services",
            "the stack has no services: add one or activate a profile, or remove the stack with swarmctl stack rm");
        if (stack.Services.Any(static s => FixedAddresses.Of(s.Spec).Any())
            && store.Read(static view => FinalizedRelease.WhyNot(view, Feature.FixedAddresses, "a fixed address")) is { } why)
        {
            errors.Add("services", why);
        }
        CheckOwnership(errors);
        WarnAboutEarlierServices();
        WarnAboutAmbiguousNames();
        result.Plan.Errors.Add(errors.All);
    }

    /// <summary>Call it when the directories are planned.</summary>
    public void CheckRollback()
    {
        if (request.RollbackTo == 0)
        {
            return;
        }
        var errors = new SpecErrors();
        errors.AddIf(
            result.Directories is not null,
            "directories",
            $"the data of a project directory has moved since deployment {request.RollbackTo}, and a rollback would use the outdated "
            + "place: get its files with swarmctl stack export, and deploy those");

        // The earlier version of a service must not start in the middle of a migration.
        foreach (Service job in objects.Members.OfType<Service>().Where(s => IsRunningJob(s) && _scope.Allows(s.Spec.Annotations)))
        {
            string name = StackObjects.NameOf(job);
            errors.Add("services", $"the job {name} has not ended: wait for it, or end it with swarmctl service rm {name}");
        }
        result.Plan.Errors.Add(errors.All);

        bool IsRunningJob(Service service) => service.Spec.IsJob() && SkepLabels.Of(service)[SkepLabels.Run] is null
            && StepProgress.Of(service, DateTimeOffset.MinValue, cluster) is { IsReady: false, Failure: null };
    }

    // Anyone can put a service into a stack whose name is free. Only a role for all its services gets past that.
    private void WarnAboutEarlierServices()
    {
        List<string> names =
            [.. stack.UndeclaredServices.Where(s => _scope.Allows(s.Spec.Annotations)).Select(StackObjects.NameOf)];
        if (result.Previous is null && !request.Prune && names.Count > 0)
        {
            result.Plan.Warnings.Add(new SpecProblem { Message = DeploymentText.HasEarlierServices(objects.Stack, names) });
        }
    }

    // An error would let any team block a name by declaring it.
    private void WarnAboutAmbiguousNames()
    {
        foreach (IStoreObject used in stack.AmbiguousExternal.Take(PlanLimits.MaxProblems))
        {
            (string kind, string name) = (StackObjects.KindOf(used), StackObjects.NameOf(used));
            result.Plan.Warnings.Add(new SpecProblem
            {
                Message = $"external {kind} {name} is used, but a stack declares that name for a {kind} with other labels: check with "
                    + $"swarmctl {kind} inspect {name} that it is the right one",
            });
        }
    }

    // Authorization has checked the name too, but another team's first deployment may have been committed since.
    private void CheckOwnership(SpecErrors errors)
    {
        if (!StackOwnership.Admits(result.Access.Before, objects.Members, result.Previous, request.AnyLabel))
        {
            errors.Add("name", StackOwnership.RefusalFor(objects.Stack), StatusCode.PermissionDenied);
            return;
        }
        if (result.Previous is not { State: Deployment.Types.State.Running } running)
        {
            return;
        }
        if (StackOwnership.MayInterrupt(running, objects.Members, request.AnyLabel))
        {
            result.Plan.Warnings.Add(
                new SpecProblem { Message = $"deployment {running.Number} is in progress, and this one replaces it" });
        }
        else
        {
            errors.Add("name", DeploymentText.BlockedByOthers(objects.Stack), StatusCode.PermissionDenied);
        }
    }
}

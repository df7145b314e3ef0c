using Docker.Swarmkit.V1;
using Skep.Manager.Orchestration.Revisions;
using Skep.Manager.Problems;
using Skep.Manager.Why;
using Skep.Store;
using Skep.V1;
using RowState = Skep.V1.ServiceRow.Types.State;

namespace Skep.Manager.Stacks;

/// <summary>The stacks whose latest deployment has failed or is stuck. Their services have problems of their own.</summary>
internal static class DeploymentProblems
{
    // Whoever has started a deployment may be about to correct it.
    private static readonly TimeSpan Delay = TimeSpan.FromMinutes(1);

    public static IEnumerable<Problem> Find(ClusterStore store, ClusterDigest digest) =>
        from stack in StoredDeployments.Troubled(store)
        where !IsRepaired(store.Read(view => StoredDeployments.Find(view, stack.Name)), digest)
        let isStuck = stack.State == "stuck"
        let advice = isStuck ? "fix the cause; the deployment continues by itself" : store.Read(view => AdviseToRepeat(view, stack.Name))
        let text = new ProblemText(
            stack.Name,
            isStuck ? "Its deployment is stuck" : "Its latest deployment has failed",
            $"See swarmctl stack why {stack.Name}, and {advice}",
            $"stacks/{Uri.EscapeDataString(stack.Name)}")
        {
            Detail = $"deployment {stack.State}: {stack.Message}",
        }
        select new Problem("deployment", stack.Name, ProblemSeverity.Warning, Delay, () => text);

    // The user of a package has no compose file.
    private static string AdviseToRepeat(IStoreView view, string stack) => SharedKinds.InstallationOf(view, stack)?.Package is null
        ? "deploy the stack again"
        : $"deploy the stack again: swarmctl catalog upgrade {stack}";

    // Its services have recovered, or a person has changed them. After an automatic rollback, the file is still not deployed.
    private static bool IsRepaired(StoredDeployment? deployment, ClusterDigest digest)
    {
        if (deployment is not { State: Deployment.Types.State.Failed }
            || deployment.Steps.Any(static step => step.State == DeploymentStep.Types.State.Skipped))
        {
            return deployment is null;
        }
        WhySnapshot cluster = digest.Snapshot();
        return deployment.Steps.Where(static step => step.State == DeploymentStep.Types.State.Failed)
            .All(step => cluster.Service(step.ServiceId) is { } service && (HasRecovered(service) || WasRepaired(service)));

        bool HasRecovered(Service service) => cluster.RevisionsOf(service).RollbackCause is null
            && cluster.HealthOf(service) is { IsReady: true, State: not (RowState.Failing or RowState.Unstable) };

        // A later fault of the service does not bring the problem back.
        bool WasRepaired(Service service) => cluster.RevisionsOf(service).All.Any(IsRepair);

        bool IsRepair(Revision revision) => revision.State == Revision.Types.State.Healthy && revision.HealthyAt > deployment.EndedAt
            && revision.Author != ChangeAuthor.AutomaticRollback.Name;
    }
}

using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.V1;

namespace Skep.Manager.Stacks;

/// <summary>A plan, with what a Deploy call stores if it has no errors.</summary>
/// <param name="Previous">The deployment that it replaces, or null.</param>
/// <param name="Created">The new networks, secrets and configs.</param>
/// <param name="Specs">The spec that each step applies, by the step's position.</param>
internal sealed record PlannedDeployment(
    StackPlan Plan, StoredDeployment Deployment, StoredDeployment? Previous, List<IStoreObject> Created, Dictionary<int, ServiceSpec> Specs)
{
    /// <summary>The new record of the stack's project directories; null if it stays.</summary>
    public StoredDirectories? Directories { get; set; }

    public required AccessPlan Access { get; init; }

    public required BackupPlan Backups { get; init; }

    public required InstallationPlan Installation { get; init; }

    /// <inheritdoc cref="StackPlacement.Choose"/>
    public required Func<List<ServiceSpec>, string?> ChooseNode { get; init; }

    public DeploymentKeeping Keeping { get; set; } = new();

    /// <summary>The number of the deployment that it returns to; 0 for none.</summary>
    public ulong RollbackOf { get; init; }

    public bool HasErrors => Plan.Errors.Count > 0 || Plan.Objects.Any(static o => o.Plan.Errors.Count > 0);
}

/// <summary>Marks a deployment as the last step of a restore.</summary>
/// <param name="ImageVolumes">The label <c>skep.image-volumes</c> by the service's name. No client may set it.</param>
internal sealed record RestoredData(IReadOnlyDictionary<string, string> ImageVolumes);

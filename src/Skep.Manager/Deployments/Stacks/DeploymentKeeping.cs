using Google.Protobuf;
using Skep.Api;
using Skep.Specs.Stacks;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Stacks;

/// <summary>What a deployment keeps for rollbacks and exports.</summary>
/// <param name="Compressed">Null if it keeps nothing.</param>
/// <param name="Warning">Says what is not kept, and why.</param>
internal sealed record DeploymentKeeping(ByteString? Compressed = null, bool HasSource = false, string? Warning = null)
{
    private static readonly string Limit = $"{ByteSizes.Format(KeptDeployments.MaxBytes)}, compressed";

    /// <summary>Keeps a request, with the images that its services really get: a tag may mean another image at the rollback.</summary>
    public static DeploymentKeeping OfRequest(
        string deploymentId, DeployStackRequest request, IEnumerable<ResolvedService> resolved)
    {
        StackSpec stack = request.Stack.Clone();
        stack.Locations.Clear();

        // Generated values belong to the data, which is not rolled back.
        stack.Values.ToList().ForEach(static value => value.Value = "");
        foreach ((StackService declared, ResolvedService service) in stack.Services.Zip(resolved))
        {
            if (declared.Spec?.Task?.Container is { } container)
            {
                (container.Image, container.PullOptions) = (service.Spec.Task?.Container?.Image ?? container.Image, null);
            }
        }
        return Of(new() { DeploymentId = deploymentId, Stack = stack, Source = request.Source, AnyLabel = { request.AnyLabel } });
    }

    /// <summary>Keeps as much of a deployment as is valid and fits.</summary>
    public static DeploymentKeeping Of(KeptDeployment deployment)
    {
        if (deployment.Source is { } source && SourceRules.WhyInvalid(source) is { } invalid)
        {
            return WithoutSource(deployment, invalid);
        }
        if (KeptDeployments.TryCompress(deployment) is { } compressed)
        {
            return new(compressed, HasSource: deployment.Source is not null);
        }
        return deployment.Source is not null
            ? WithoutSource(deployment, $"with the stack, they exceed {Limit}")
            : new(Warning: $"no rollback can return to this deployment, because the stack exceeds {Limit}: create large configs "
                + "separately, and declare them as external");
    }

    private static DeploymentKeeping WithoutSource(KeptDeployment deployment, string reason)
    {
        DeploymentKeeping keeping = Of(new(deployment) { Source = null });
        return keeping with { Warning = keeping.Warning ?? $"the stack's files are not kept for export and editing: {reason}" };
    }
}

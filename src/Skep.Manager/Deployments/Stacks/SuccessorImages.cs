using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Registries;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Stacks;

/// <summary>Has a node pull an image.</summary>
/// <returns>Why the node does not have the image; null if it does.</returns>
internal delegate Task<string?> PullImage(Node node, PullImageRequest request, TimeSpan timeout, CancellationToken ct);

/// <summary>
/// Pulls the image of a service before its predecessor on a volume is stopped, so that a wrong image costs no downtime.
/// Nothing is stored: the next leader pulls again.
/// </summary>
internal sealed class SuccessorImages(ClusterStore store, PullImage pull)
{
    private readonly Dictionary<string, (string Stack, Task<string?> Failure)> _pulls = new(StringComparer.Ordinal);

    /// <summary>The state of the pull for a step that stops a predecessor. The first call starts it.</summary>
    public StepProgress ProgressOf(StoredDeployment deployment, StoredTakeover takeover, CancellationToken ct)
    {
        string key = StoredDeployments.SpecKeyOf(deployment, (int)takeover.SuccessorStep) + takeover.Volume;
        if (!_pulls.TryGetValue(key, out (string Stack, Task<string?> Failure) started))
        {
            started = (deployment.Stack, PullAsync(deployment, takeover, ct));
            _pulls[key] = started;
        }
        if (!started.Failure.IsCompleted)
        {
            return new("pulling the image");
        }
        return started.Failure.GetAwaiter().GetResult() is { } failure
            ? new(failure) { Failure = $"not stopped, because {failure}" }
            : new("") { IsReady = true };
    }

    /// <summary>Forgets the pulls of all stacks but these.</summary>
    public void KeepOnly(IReadOnlySet<string> stacks)
    {
        foreach (string key in _pulls.Where(pull => !stacks.Contains(pull.Value.Stack)).Select(static pull => pull.Key).ToList())
        {
            _pulls.Remove(key);
        }
    }

    private async Task<string?> PullAsync(StoredDeployment deployment, StoredTakeover takeover, CancellationToken ct)
    {
        (Node? node, ContainerSpec? container) = store.Read(view =>
        {
            ServiceSpec? spec = StoredDeployments.Specs.Find(view, StoredDeployments.SpecKeyOf(deployment, (int)takeover.SuccessorStep));
            string predecessorId = deployment.Steps.First(step => takeover.Equals(step.Takeover)).ServiceId;
            string nodeId = StoredVolumes.Find(view, takeover.Volume)?.CopyFor("")?.NodeId
                ?? HostBinds.NodeOf(view.Get<Service>(predecessorId)?.Spec) ?? "";
            return (view.Get<Node>(nodeId), StoredLogins.AddTo(view, new() { Spec = spec?.Task }).Spec?.Container);
        });
        if (node is null || container is null || !node.Supports(Feature.ImagePulls))
        {
            return null;
        }
        var request = new PullImageRequest { Image = container.Image, RegistryAuth = container.PullOptions?.RegistryAuth ?? "" };
        if (await pull(node, request, deployment.Timeout.ToTimeSpan(), ct) is not { } failure)
        {
            return null;
        }
        Node? current = store.Read(view => view.Get<Node>(node.Id));
        return TaskFacts.IsUnreachable(current)
            ? $"node {NodeNames.Of(node)}, which has its data, is {VolumeWait.StateOf(current)}. Start that node, and deploy again"
            : $"the image of {deployment.Steps[(int)takeover.SuccessorStep].Service} is not available: {failure}";
    }
}

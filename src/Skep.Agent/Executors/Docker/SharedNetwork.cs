using Docker.DotNet.Models;
using Skep.Specs;
using Skep.Specs.Labels;

namespace Skep.Agent.Executors.Docker;

/// <summary>Puts a task's container into the network namespace of another service's, for the label <c>skep.network-of</c>.</summary>
/// <param name="owner">The name of that service.</param>
/// <param name="stack">The stack of both. After the owner's removal, another team may create a service with its name.</param>
internal sealed class SharedNetwork(string owner, string stack, EngineServices services)
{
    /// <summary>How often a running task checks that the other container still runs.</summary>
    public static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(2);

    /// <summary>The error of a task whose namespace has lost its interfaces.</summary>
    public string LostMessage => $"the task of service {owner}, whose network it uses, has ended";

    /// <summary>Null for a task without the label.</summary>
    public static SharedNetwork? Of(SwarmTask task, EngineServices services) =>
        SkepLabels.Of(task)[SkepLabels.NetworkOf] is { } owner
            ? new(owner, StackLabels.StackOf(task.ServiceAnnotations) ?? "", services)
            : null;

    /// <summary>The network mode for a new container.</summary>
    /// <exception cref="TaskTemporaryException">The other service has no running container on this node.</exception>
    /// <exception cref="TaskRejectedException">That container has no namespace of its own.</exception>
    public async Task<string> FindModeAsync(CancellationToken ct)
    {
        if (await ListRunningAsync(ct) is not [var newest, ..])
        {
            throw new TaskTemporaryException($"waiting for a task of service {owner} on this node, whose network it uses");
        }

        // The permissions were checked for the other service as it was then.
        return newest.HostConfig?.NetworkMode == "host"
            ? throw new TaskRejectedException($"service {owner} uses the network host; give this service that network instead")
            : ModeOf(newest);
    }

    /// <summary>Whether the container that this one has joined still runs.</summary>
    public async Task<bool> IsIntactAsync(ContainerInspectResponse container, CancellationToken ct) =>
        (await ListRunningAsync(ct)).Any(other => ModeOf(other) == container.HostConfig?.NetworkMode);

    private static string ModeOf(ContainerListResponse container) => $"container:{container.ID}";

    private async Task<IList<ContainerListResponse>> ListRunningAsync(CancellationToken ct)
    {
        var labels = new Dictionary<string, bool>
        {
            [$"{ContainerLabels.ServiceName}={owner}"] = true,
            [$"{StackLabels.Namespace}={stack}"] = true,
            [$"{ContainerLabels.StateDirectory}={services.Options.StateDirectory}"] = true,
        };
        var which = new ContainersListParameters { Filters = new Dictionary<string, IDictionary<string, bool>> { ["label"] = labels } };
        try
        {
            return await services.Engine.CallAsync((c, token) => c.Containers.ListContainersAsync(which, token), ct);
        }
        catch (EngineException e)
        {
            throw new TaskTemporaryException(e.Message, e);
        }
    }
}

using Docker.Swarmkit.V1;
using Google.Protobuf.Collections;
using Grpc.Core;
using Skep.Api;

namespace Swarmctl.Connection;

/// <summary>Finds an object by its full ID, its name, or an ID prefix, in this order.</summary>
internal static class Lookup
{
    private const int MaxChoices = 5;

    public static Task<Cluster> ClusterAsync(this Session s, string input, CancellationToken ct) => FindAsync(
        "cluster", input,
        async () => (await s.Control.GetClusterAsync(new() { ClusterId = input }, cancellationToken: ct)).Cluster,
        async () => (await s.Control.ListClustersAsync(new() { Filters = new() { Names = { input } } }, cancellationToken: ct)).Clusters,
        async () => (await s.Control.ListClustersAsync(
            new() { Filters = new() { IdPrefixes = { input } } }, cancellationToken: ct)).Clusters);

    public static Task<Node> NodeAsync(this Session s, string input, CancellationToken ct) => FindAsync(
        "node", input,
        async () => (await s.Control.GetNodeAsync(new() { NodeId = input }, cancellationToken: ct)).Node,
        async () => (await s.Control.ListNodesAsync(new() { Filters = new() { Names = { input } } }, cancellationToken: ct)).Nodes,
        async () => (await s.Control.ListNodesAsync(new() { Filters = new() { IdPrefixes = { input } } }, cancellationToken: ct)).Nodes,
        static node => $"{node.Id} ({WireNames.Of(node.Status?.State ?? default)})");

    /// <summary>A machine that has rejoined shares its name with its former node, which is down. This finds the new one.</summary>
    public static async Task<Node> LiveNodeAsync(this Session s, string input, CancellationToken ct)
    {
        ListNodesResponse named = await s.Control.ListNodesAsync(new() { Filters = new() { Names = { input } } }, cancellationToken: ct);
        List<Node> live = [.. named.Nodes.Where(static node => node.Status?.State == NodeStatus.Types.State.Ready)];
        return named.Nodes.Count > 1 && live.Count == 1 ? live[0] : await s.NodeAsync(input, ct);
    }

    public static Task<Service> ServiceAsync(this Session s, string input, CancellationToken ct) => FindAsync(
        "service", input,
        async () => (await s.Control.GetServiceAsync(new() { ServiceId = input }, cancellationToken: ct)).Service,
        async () => (await s.Control.ListServicesAsync(new() { Filters = new() { Names = { input } } }, cancellationToken: ct)).Services,
        async () => (await s.Control.ListServicesAsync(
            new() { Filters = new() { IdPrefixes = { input } } }, cancellationToken: ct)).Services);

    public static Task<Network> NetworkAsync(this Session s, string input, CancellationToken ct) => FindAsync(
        "network", input,
        async () => (await s.Control.GetNetworkAsync(new() { NetworkId = input }, cancellationToken: ct)).Network,
        async () => (await s.Control.ListNetworksAsync(new() { Filters = new() { Names = { input } } }, cancellationToken: ct)).Networks,
        async () => (await s.Control.ListNetworksAsync(
            new() { Filters = new() { IdPrefixes = { input } } }, cancellationToken: ct)).Networks);

    public static Task<Secret> SecretAsync(this Session s, string input, CancellationToken ct) => FindAsync(
        "secret", input,
        async () => (await s.Control.GetSecretAsync(new() { SecretId = input }, cancellationToken: ct)).Secret,
        async () => (await s.Control.ListSecretsAsync(new() { Filters = new() { Names = { input } } }, cancellationToken: ct)).Secrets,
        async () => (await s.Control.ListSecretsAsync(
            new() { Filters = new() { IdPrefixes = { input } } }, cancellationToken: ct)).Secrets);

    public static Task<Config> ConfigAsync(this Session s, string input, CancellationToken ct) => FindAsync(
        "config", input,
        async () => (await s.Control.GetConfigAsync(new() { ConfigId = input }, cancellationToken: ct)).Config,
        async () => (await s.Control.ListConfigsAsync(new() { Filters = new() { Names = { input } } }, cancellationToken: ct)).Configs,
        async () => (await s.Control.ListConfigsAsync(
            new() { Filters = new() { IdPrefixes = { input } } }, cancellationToken: ct)).Configs);

    public static Task<SwarmTask> TaskAsync(this Session s, string input, CancellationToken ct) => FindAsync(
        "task", input,
        async () => (await s.Control.GetTaskAsync(new() { TaskId = input }, cancellationToken: ct)).Task,
        async () => (await s.Control.ListTasksAsync(new() { Filters = new() { IdPrefixes = { input } } }, cancellationToken: ct)).Tasks,
        async () => await NamedTasksAsync(s, input, ct));

    // A name such as web.1 means the newest task that has had it.
    private static async Task<RepeatedField<SwarmTask>> NamedTasksAsync(Session s, string input, CancellationToken ct)
    {
        ListTasksResponse named = await s.Control.ListTasksAsync(new() { Filters = new() { Names = { input } } }, cancellationToken: ct);
        if (named.Tasks.Count > 0 || !input.Contains('.', StringComparison.Ordinal))
        {
            return named.Tasks;
        }
        named = await s.Control.ListTasksAsync(new() { Filters = new() { NamePrefixes = { input + "." } } }, cancellationToken: ct);
        return [.. named.Tasks.OrderByDescending(static t => t.Meta?.CreatedAt).Take(1)];
    }

    // Objects that can share a name have `describe`, which lists them in the error.
    private static async Task<T> FindAsync<T, TList>(
        string what, string input, Func<Task<T>> byId, Func<Task<TList>> byName, Func<Task<TList>> byPrefix,
        Func<T, string>? describe = null)
        where TList : IList<T>
    {
        if (input.Length == 0)
        {
            throw new UserException($"{what} name or ID is empty");
        }
        try
        {
            return await byId();
        }
        catch (RpcException e) when (e.StatusCode is StatusCode.NotFound or StatusCode.InvalidArgument or StatusCode.PermissionDenied)
        {
            // Not an ID, so it may be a name or an ID prefix. A user whose roles are bound to labels is denied unknown IDs.
        }
        TList found = await byName();
        found = found.Count == 0 ? await byPrefix() : found;
        return found.Count switch
        {
            1 => found[0],
            0 => throw new UserException($"{what} {input} not found"),
            _ => throw new UserException($"{what} {input} is ambiguous ({found.Count} matches found){Choices()}"),
        };

        string Choices() =>
            describe is null ? "" : $": specify an ID, such as {string.Join(" or ", found.Take(MaxChoices).Select(describe))}";
    }
}

using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Api;
using Skep.Manager.Allocation;
using Skep.Specs;
using Skep.Specs.Validation;
using Skep.Store;

namespace Skep.Manager.Control;

public sealed partial class ControlService
{
    private static readonly TimeSpan NetworkRemovalTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan NetworkRemovalInterval = TimeSpan.FromMilliseconds(100);

    public override Task<GetNetworkResponse> GetNetwork(GetNetworkRequest request, ServerCallContext context)
    {
        if (request.NetworkId.Length == 0)
        {
            throw Refusal.Invalid();
        }
        return Task.FromResult(new GetNetworkResponse
        {
            Network = _store.Read(view => view.Get<Network>(request.NetworkId)) ?? throw NetworkNotFound(request.NetworkId),
        });
    }

    public override Task<ListNetworksResponse> ListNetworks(ListNetworksRequest request, ServerCallContext context)
    {
        ListNetworksRequest.Types.Filters? f = request.Filters;
        return Task.FromResult(new ListNetworksResponse
        {
            Networks =
            {
                List<Network>(n =>
                    Matching.OneOf(n.Spec?.Annotations?.Name ?? "", f?.Names)
                    && Matching.StartsWithOneOf(n.Spec?.Annotations?.Name ?? "", f?.NamePrefixes)
                    && Matching.StartsWithOneOf(n.Id, f?.IdPrefixes)
                    && Matching.HasLabels(n.Spec?.Annotations?.Labels, f?.Labels)),
            },
        });
    }

    public override async Task<CreateNetworkResponse> CreateNetwork(CreateNetworkRequest request, ServerCallContext context)
    {
        Network network = await AdmitAsync(NetworkRules.Check(request.Spec), a => a.CreateNetwork(request.Spec, Ids.New()), context);
        LogChange("network", network.Spec.Annotations.Name, network.Id, "created");
        return new CreateNetworkResponse { Network = network };
    }

    public override async Task<RemoveNetworkResponse> RemoveNetwork(RemoveNetworkRequest request, ServerCallContext context)
    {
        if (request.NetworkId.Length == 0)
        {
            throw Refusal.Invalid();
        }
        await UntilTasksHaveLeftAsync(request.NetworkId, context?.CancellationToken ?? default);
        await WriteAsync(
            tx =>
            {
                Network network = tx.Get<Network>(request.NetworkId) ?? throw NetworkNotFound(request.NetworkId);
                CheckRemoval(tx, network);
                tx.Remove<Network>(network.Id);
            },
            context);
        LogChange("network", request.NetworkId, request.NetworkId, "removed");
        return new RemoveNetworkResponse();
    }

    private static RpcException NetworkNotFound(string id) => Refusal.NotFound($"network {id} not found");

    private static void CheckRemoval(WriteTransaction view, Network network)
    {
        if (EngineNetworks.IsPredefined(network))
        {
            throw Refusal.Precondition(
                $"network {network.Id} ({network.Spec!.Annotations.Name}) is a swarm predefined network and cannot be removed");
        }
        if (IngressNetwork.Is(network))
        {
            if (view.List<Service>().FirstOrDefault(IngressNetwork.IsNeededBy) is { } dependent)
            {
                throw Refusal.Precondition($"ingress network cannot be removed because service {dependent.Id} depends on it");
            }
            return;
        }
        if (view.List<Service>().FirstOrDefault(s => SpecReferences.NetworksOf(s.Spec).Any(n => n.Target == network.Id)) is { } user)
        {
            throw Refusal.Precondition($"network {network.Id} is in use by service {user.Id}");
        }
        if (view.List<SwarmTask>().FirstOrDefault(t => Uses(view, t, network.Id)) is { } task)
        {
            throw Refusal.Precondition(CallErrors.NetworkInUse(network.Id, task.Id, IsLeaving(view, task)));
        }
    }

    // A task that should stop keeps its addresses until it has, unless it never reached a node or that node is down.
    internal static bool Uses(IStoreView view, SwarmTask task, string networkId) =>
        (task.Status?.State ?? TaskState.New) <= TaskState.Running
        && (task.Networks.Any(a => a.Network?.Id == networkId) || (task.Spec?.Networks.Any(n => n.Target == networkId) ?? false))
        && (task.DesiredState <= TaskState.Running
            || (task.Status?.State >= TaskState.Assigned && view.Get<Node>(task.NodeId) is { } node && !LostTasks.IsDown(node)));

    internal static bool IsLeaving(IStoreView view, SwarmTask task) =>
        task.DesiredState > TaskState.Running || (task.ServiceId.Length > 0 && view.Get<Service>(task.ServiceId) is null);

    // Scripts remove a network right after its services, as SwarmKit allows. So the call waits for their tasks instead of failing.
    private async Task UntilTasksHaveLeftAsync(string networkId, CancellationToken ct)
    {
        long started = _time.GetTimestamp();
        Stack<string> leaving = _store.Read(view =>
        {
            List<SwarmTask> users = [.. view.List<SwarmTask>().Where(t => Uses(view, t, networkId))];
            return new Stack<string>(users.TrueForAll(t => IsLeaving(view, t)) ? users.Select(static t => t.Id) : []);
        });
        while (leaving.Count > 0 && _time.GetElapsedTime(started) < NetworkRemovalTimeout)
        {
            if (_store.Read(view => view.Get<SwarmTask>(leaving.Peek()) is { } task && Uses(view, task, networkId)))
            {
                await Task.Delay(NetworkRemovalInterval, _time, ct);
            }
            else
            {
                leaving.Pop();
            }
        }
    }
}

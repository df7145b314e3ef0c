using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Skep.Api;
using Skep.Identity.Authorization;
using Skep.Specs;
using Skep.Specs.Validation;
using Skep.Store;

namespace Skep.Manager.Attachments;

/// <summary>
/// Attaches standalone containers to the cluster's networks: on an agent's request, it creates a task on that node that represents the
/// attachment (source: moby/swarmkit manager/resourceapi).
/// </summary>
public sealed class ResourceAllocatorService(ClusterStore store, TimeProvider time) : ResourceAllocator.ResourceAllocatorBase
{
    public override async Task<AttachNetworkResponse> AttachNetwork(AttachNetworkRequest request, ServerCallContext context)
    {
        string nodeId = context.Caller().NodeId;
        if (string.IsNullOrEmpty(request.Config?.Target))
        {
            throw Refused(StatusCode.InvalidArgument, "config.target must specify the network to attach to");
        }
        if (request.ContainerId.Length == 0)
        {
            throw Refused(StatusCode.InvalidArgument, "container_id must specify the container to attach");
        }
        string target = request.Config.Target;
        Network network = store.Read(view => view.Get<Network>(target) ?? view.ByName<Network>(target))
            ?? throw Refused(StatusCode.NotFound, $"network {target} not found");
        if (network.Spec?.Attachable != true)
        {
            throw Refused(StatusCode.PermissionDenied, $"network {target} not manually attachable");
        }
        if (request.Config.Aliases.Count > AttachmentRules.MaxAliases || !request.Config.Aliases.All(AttachmentRules.IsContainerAlias))
        {
            throw Refused(
                StatusCode.InvalidArgument, $"config.aliases must be at most {AttachmentRules.MaxAliases} DNS names without dots");
        }
        CheckAddresses(network, request.Config.Addresses);
        if (store.Read(view => WhyNotYet(view, nodeId)) is { } notYet)
        {
            throw Refused(StatusCode.FailedPrecondition, notYet);
        }
        var attachment = new NetworkAttachmentConfig
        {
            Target = network.Id,
            Addresses = { request.Config.Addresses },
            Aliases = { request.Config.Aliases },
        };
        var task = new SwarmTask
        {
            Id = Ids.New(),
            NodeId = nodeId,
            Spec = new()
            {
                Attachment = new() { ContainerId = request.ContainerId },
                Networks = { attachment },
            },
            Status = new() { State = TaskState.New, Timestamp = Timestamp.FromDateTimeOffset(time.GetUtcNow()), Message = "created" },
            DesiredState = TaskState.Running,
        };
        await UpdateAsync(tx => tx.Create(task), context.CancellationToken);
        return new() { AttachmentId = task.Id };
    }

    public override async Task<DetachNetworkResponse> DetachNetwork(DetachNetworkRequest request, ServerCallContext context)
    {
        string nodeId = context.Caller().NodeId;
        string id = request.AttachmentId;
        if (id.Length == 0)
        {
            throw Refused(StatusCode.InvalidArgument, "invalid argument");
        }
        await UpdateAsync(
            tx =>
            {
                SwarmTask? task = tx.Get<SwarmTask>(id);
                if (task?.Spec?.Attachment is null)
                {
                    throw Refused(StatusCode.NotFound, $"attachment {id} not found");
                }
                if (task.NodeId != nodeId)
                {
                    throw Refused(StatusCode.PermissionDenied, $"attachment {id} doesn't belong to this node");
                }
                tx.Remove<SwarmTask>(id);
            },
            context.CancellationToken);
        return new();
    }

    // Such an attachment would never reach its node, which alone ends it. An address that is in use may be free in a moment.
    private static void CheckAddresses(Network network, IEnumerable<string> addresses)
    {
        bool hasSubnets = network.Ipam?.Configs.Count > 0;
        foreach (string address in addresses.Where(address => hasSubnets && address.Length > 0))
        {
            if (FixedAddresses.WhyUnusable(network, address) is { } why)
            {
                string name = UserText.Short(network.Spec.Annotations.Name);
                throw Refused(StatusCode.InvalidArgument, $"address {UserText.Short(address)} on network {name} {why}");
            }
        }
    }

    // After a downgrade, the node would give up the address while its container uses it.
    private static string? WhyNotYet(IStoreView view, string nodeId) =>
        view.Get<Node>(nodeId) is { } node && node.Supports(Feature.Attachments)
            ? FinalizedRelease.WhyNot(view, Feature.Attachments, "attaching a container on a Skep node")
            : null;

    private static RpcException Refused(StatusCode code, string message) => new(new Status(code, message));

    private async Task UpdateAsync(Action<WriteTransaction> change, CancellationToken ct)
    {
        try
        {
            await store.UpdateAsync(change, ct);
        }
        catch (StoreException e)
        {
            throw Refused(StatusCode.Unavailable, $"the manager could not store the attachment: {e.Message}");
        }
    }
}

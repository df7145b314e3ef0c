using System.CommandLine;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs.Labels;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Volumes;

namespace Swarmctl.Nodes;

/// <summary><c>swarmctl node remove</c></summary>
internal static class RemoveNodeCommand
{
    private static readonly TimeSpan DemotionTimeout = TimeSpan.FromMinutes(1), PollInterval = TimeSpan.FromMilliseconds(250);

    private static readonly Argument<string[]> Words = CommandFactory.Words("node ID");
    private static readonly Option<bool> Force = new("--force", "-f") { Description = "Force the removal of a node" };

    public static Command Make() => RemoveCommand.Make("Remove a node", Words, "node ID missing", RemoveAsync, Force);

    private static async Task<string> RemoveAsync(Session s, string name, CancellationToken ct)
    {
        Node node = await WaitForDemotionAsync(s, name, ct);
        await s.Control.RemoveNodeAsync(new() { NodeId = node.Id, Force = s.Flags.GetValue(Force) }, cancellationToken: ct);
        if (await FindStrandedVolumesAsync(s, node.Id, ct) is [_, ..] volumes)
        {
            s.Around.Warn(
                $"the node had the volumes {UserText.List(volumes)}, and their tasks wait. If the machine joins again: swarmctl volume "
                + "release VOLUME --to NODE. Otherwise restore a backup: swarmctl volume restore VOLUME --replace --node NODE, "
                + "or for a stack's backup, swarmctl stack restore STACK --replace");
        }
        return node.Id;
    }

    // node demote returns before the node has left the managers.
    private static async Task<Node> WaitForDemotionAsync(Session s, string name, CancellationToken ct)
    {
        using var timer = new PeriodicTimer(PollInterval, s.Time);
        DateTimeOffset began = s.Now;
        Node node = await s.NodeAsync(name, ct);
        while (node is { Role: NodeRole.Manager, Spec.DesiredRole: NodeRole.Worker, ManagerStatus: not null })
        {
            if (s.Now - began >= DemotionTimeout)
            {
                throw new UserException(
                    $"node {ObjectNames.Of(node)} is still being demoted after {GoDuration.Format(DemotionTimeout)}: the leader's log "
                    + "says what that waits for. Remove the node afterwards");
            }
            await timer.WaitForNextTickAsync(ct);
            node = await s.NodeAsync(node.Id, ct);
        }
        return node;
    }

    // Those that a task waits for. A member of a service that replicates its volumes copies a healthy one instead.
    private static async Task<List<string>> FindStrandedVolumesAsync(Session s, string nodeId, CancellationToken ct)
    {
        List<(string Name, LocalVolumeCopy Copy)> copies =
        [
            .. from volume in await VolumeCommands.TryReadAllAsync(s, ct)
               from copy in volume.Copies
               where copy.NodeId == nodeId && !copy.Released
               select (volume.Name, copy),
        ];
        if (copies.Count == 0)
        {
            return [];
        }
        var request = new ListServicesRequest { Filters = new() { Labels = { [SkepLabels.Replicated.Name] = "true" } } };
        ListServicesResponse replicating = await s.Control.ListServicesAsync(request, cancellationToken: ct);
        HashSet<string> names = [.. replicating.Services.Select(static service => service.Spec.Annotations.Name)];
        return [.. copies.Where(volume => !names.IsSupersetOf(volume.Copy.Services)).Select(static volume => volume.Name)];
    }
}

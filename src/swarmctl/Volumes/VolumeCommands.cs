using System.CommandLine;
using Grpc.Core;
using Skep.Api;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Flags;
using Swarmctl.Output;
using Client = Skep.V1.Volumes.VolumesClient;

namespace Swarmctl.Volumes;

/// <summary><c>swarmctl volume …</c>: named local volumes, and the nodes that hold them.</summary>
internal static class VolumeCommands
{
    public const string NameMissing = "expected the name of a volume";

    private static readonly Argument<string[]> Name = CommandFactory.Words("VOLUME");
    private static readonly Option<bool> Quiet = CommonFlags.Quiet("Only display names");
    private static readonly Option<string> ReleasedNode = CommonFlags.Text(
        "--node", "Node whose copy to release, if services use the volume on several nodes", "node");
    private static readonly Option<string> To = CommonFlags.Text(
        "--to", "Pin the volume to this node, using the data that it already has; nothing is copied", "node");
    private static readonly Option<string> RemovedNode = CommonFlags.Text("--node", "Delete only the copy on this node", "node");
    private static readonly Option<bool> Force = new("--force", "-f")
    {
        Description = "Also forget data that a node cannot delete, and delete a copy that may be the last; never a volume in use",
    };

    public static Command All() => CommandFactory.Group(
        "volume", "Manage named local volumes",
        BackupCommand.Make(),
        OperationCommands.Cancel(),
        ImportCommand.Make(),
        CommandFactory.Make("inspect", "Inspect a volume", InspectAsync, Name),
        CommandFactory.Make("ls", "List volumes with their nodes", ListAsync, Quiet),
        OperationCommands.Move(),
        OperationCommands.Operations(),
        CommandFactory.Make(
            "release", "Release a volume from its node, so that its tasks can start empty elsewhere; deletes no data", ReleaseAsync,
            Name, ReleasedNode, To),
        RemoveCommand.Make("Delete a volume and its data", Name, NameMissing, RemoveAsync, RemovedNode, Force),
        RestoreCommand.Make(),
        OperationCommands.Schedules(),
        OperationCommands.Snapshots());

    /// <summary>All volumes; none if the manager does not record them, or the user may not list them.</summary>
    public static async Task<List<LocalVolume>> TryReadAllAsync(Session s, CancellationToken ct)
    {
        try
        {
            return await ReadAllAsync(s, ct);
        }
        catch (Exception e) when (e is UserException or RpcException { StatusCode: StatusCode.PermissionDenied })
        {
            return [];
        }
    }

    private static async Task<List<LocalVolume>> ReadAllAsync(Session s, CancellationToken ct)
    {
        var volumes = new List<LocalVolume>();
        var request = new ListLocalVolumesRequest();
        do
        {
            ListLocalVolumesResponse page = await CallAsync(s, c => c.ListAsync(request, cancellationToken: ct));
            volumes.AddRange(page.Volumes);
            request.After = page.Next;
        }
        while (request.After.Length > 0);
        return volumes;
    }

    private static async Task ListAsync(Session s, CancellationToken ct)
    {
        List<LocalVolume> volumes = await ReadAllAsync(s, ct);
        if (s.Json)
        {
            s.WriteJson(volumes);
            return;
        }
        if (s.Flags.GetValue(Quiet))
        {
            volumes.ForEach(volume => s.Output.WriteLine(volume.Name));
            return;
        }
        TabText table = TabText.ForList().Header("Name", "Node", "Node Status", "Status", "Services", "Size");
        foreach (LocalVolume volume in volumes)
        {
            foreach (LocalVolumeCopy copy in volume.Copies)
            {
                string services = string.Join(", ", copy.Services);
                table.Line($"{volume.Name}\t{NodeOf(s, copy)}\t{copy.NodeState}\t{StatusOf(copy)}\t{services}\t{SizeOf(copy)}");
            }
        }
        s.Output.Write(table);
        WarnAboutUnchecked(s, volumes);
    }

    private static void WarnAboutUnchecked(Session s, IEnumerable<LocalVolume> volumes)
    {
        List<string> nodes =
        [
            .. volumes.SelectMany(static volume => volume.Copies).Where(static copy => copy is { Unchecked: true, Released: false })
                .Select(static copy => copy.NodeName).Distinct().Order(StringComparer.Ordinal),
        ];
        if (nodes.Count > 0)
        {
            s.Around.Warn(
                $"some volumes are unchecked on {UserText.List(nodes)}, so a task may start on missing data. The check needs "
                + "0.4.0 or later there and on all managers, and access to the engine's directory, on a disk that is not full");
        }
    }

    private static async Task InspectAsync(Session s, CancellationToken ct)
    {
        var request = new InspectLocalVolumeRequest { Name = s.One(Name, NameMissing) };
        LocalVolume volume = await CallAsync(s, c => c.InspectAsync(request, cancellationToken: ct));
        if (s.Json)
        {
            s.WriteJson(volume);
            return;
        }
        TabText text = TabText.ForObject().LineIf("Name", volume.Name).LineIf("Operation", volume.Operation);
        foreach (LocalVolumeCopy copy in volume.Copies)
        {
            text.LineIf("Node", NodeOf(s, copy))
                .LineIf("  ID", copy.NodeId)
                .LineIf("  Node Status", copy.NodeState)
                .LineIf("  Status", StatusOf(copy))
                .LineIf("  Size", SizeOf(copy))
                .LineIf("  Since", HumanTime.Ago(copy.Since, s.Now))
                .LineIf("  Services", string.Join(", ", copy.Services));
        }
        s.Output.Write(text);
        WarnAboutUnchecked(s, [volume]);
    }

    private static async Task ReleaseAsync(Session s, CancellationToken ct)
    {
        var request = new ReleaseLocalVolumeRequest
        {
            Name = s.One(Name, NameMissing),
            Node = NodeIn(s, ReleasedNode),
            To = s.Has(To) ? (await s.LiveNodeAsync(NodeIn(s, To), ct)).Id : "",
        };
        LocalVolume volume = await CallAsync(s, c => c.ReleaseAsync(request, cancellationToken: ct));
        s.Output.WriteLine(s.Json ? JsonText.Of(volume) : volume.Name);
        if (request.To.Length > 0 && volume.Copies.FirstOrDefault(static c => c is { Released: false, Fault.Length: > 0 }) is { } faulty)
        {
            s.Around.Warn($"the copy on node {faulty.NodeName} is {faulty.Fault}, so no task starts on it; see swarmctl cluster status");
        }
        foreach (LocalVolumeCopy copy in volume.Copies.Where(static c => c is { Released: true, NodeState: not "removed" }))
        {
            s.Around.Warn(
                $"the old data stays on node {copy.NodeName}; to delete it: swarmctl volume rm {volume.Name} --node {copy.NodeName}");
        }
    }

    private static async Task<string> RemoveAsync(Session s, string name, CancellationToken ct)
    {
        var request = new RemoveLocalVolumeRequest { Name = name, Node = NodeIn(s, RemovedNode), Force = s.Flags.GetValue(Force) };
        RemoveLocalVolumeResponse response = await CallAsync(s, c => c.RemoveAsync(request, cancellationToken: ct));
        foreach (string warning in response.Warnings)
        {
            s.Around.Warn(warning);
        }
        return name;
    }

    // An unset variable in a script must not turn one copy into all of them.
    private static string NodeIn(Session s, Option<string> flag) => !s.Has(flag) ? ""
        : s.Flags.GetValue(flag) is { Length: > 0 } node ? node
        : throw new UserException($"{flag.Name} is empty: expected the name or ID of a node");

    private static string NodeOf(Session s, LocalVolumeCopy copy) => s.Flags.GetValue(GlobalFlags.NoResolve) ? copy.NodeId : copy.NodeName;

    private static string SizeOf(LocalVolumeCopy copy) => copy.HasSizeBytes ? ByteSizes.Format((long)copy.SizeBytes) : "";

    private static string StatusOf(LocalVolumeCopy copy) => copy switch
    {
        { Incomplete: true } => "incomplete",
        { Released: true } => "released",
        { Fault.Length: > 0 } => copy.Fault,
        { Services.Count: > 0 } => "in use",
        _ => "unused",
    };

    private static async Task<T> CallAsync<T>(Session s, Func<Client, AsyncUnaryCall<T>> call)
    {
        try
        {
            return await call(new(s.Connection.Invoker));
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unimplemented)
        {
            throw new UserException(
                "this manager or its leader does not record volumes: it is Docker Swarm, or an earlier release of "
                + "Skep; run docker volume ls "
                + "on the nodes");
        }
    }
}

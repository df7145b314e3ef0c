using Docker.Swarmkit.V1;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Manager.Orchestration;
using Skep.Manager.Tests.Orchestration;
using Skep.Manager.Tests.Support;
using Skep.Manager.Volumes;
using Skep.Manager.Why;
using Skep.V1;

namespace Skep.Manager.Tests.Volumes;

/// <summary>Three nodes under the real scheduler, and services with volumes.</summary>
public abstract class VolumeCluster
{
    protected const string Db = "db";

    protected VolumeCluster() => Volumes = new(Cluster.Store, Delete, Cluster.Time, NullLogger<VolumesService>.Instance)
    {
        InspectOnNode = (node, volume, _) => Task.FromResult(Inspect(node.Id, volume)),
        FindDirectories = (nodes, paths, _) => Task.FromResult(FindDirectories(nodes, paths)),
    };

    private protected LittleManager Cluster { get; } = new() { HasScheduler = true };

    protected VolumesService Volumes { get; }

    /// <summary>What nodes were asked to delete, as node/volume.</summary>
    protected List<string> Deleted { get; } = [];

    /// <summary>Why nodes do not delete; null if they do.</summary>
    protected string? DeletionError { get; set; }

    protected static Action<ServiceSpec> On(string node) => s => s.Task.Placement = new() { Constraints = { $"node.id=={node}" } };

    protected static Mount VolumeMount(string source) => new() { Type = Mount.Types.Type.Volume, Source = source, Target = "/" + source };

    protected static async Task<string> RefusalAsync(StatusCode code, Func<Task> call)
    {
        RpcException refused = await Assert.ThrowsAsync<RpcException>(call);
        Assert.Equal(code, refused.StatusCode);
        return refused.Status.Detail;
    }

    /// <summary>What a node has on its disk; null if its agent cannot tell.</summary>
    protected virtual DiskVolume? Inspect(string node, string volume) => null;

    private protected virtual BindSearch FindDirectories(List<Node> nodes, IEnumerable<string> paths) => BindSearch.None;

    protected void Create(string name = Db, string source = "data", ulong replicas = 1, Action<ServiceSpec>? change = null) =>
        Cluster.Create(
            spec =>
            {
                spec.Replicated.Replicas = replicas;
                spec.Task.Container.Mounts.Add(VolumeMount(source));
                change?.Invoke(spec);
            },
            name);

    /// <summary>Creates a service with one replica, and returns its node.</summary>
    protected string Start(string name = Db, string source = "data", Action<ServiceSpec>? change = null)
    {
        Create(name, source, 1, change);
        return NodeOf(name);
    }

    /// <summary>Waits until a service has settled with one task, and returns its node.</summary>
    protected string NodeOf(string name = Db)
    {
        Cluster.Run(5);
        Cluster.RunUntilRunning(1, name);
        return Cluster.Running(name)[0].NodeId;
    }

    /// <summary>Makes a node the last choice for a task that may run anywhere.</summary>
    protected void Crowd(string node)
    {
        Cluster.Create(On(node), $"crowd-{node}");
        Cluster.RunUntilRunning(3, $"crowd-{node}");
    }

    /// <summary>Replaces the task of a service by an update, and returns the node of the new one.</summary>
    protected string Redeploy(string name = Db)
    {
        string[] before = [.. Cluster.Running(name).Select(static t => t.Id)];
        Cluster.Update(static s => s.Task.ForceUpdate++, name);
        Cluster.RunUntil(() => Cluster.Wanted(name).All(t => !before.Contains(t.Id)), "the task is replaced");
        return NodeOf(name);
    }

    protected void Remove(string name = Db)
    {
        Cluster.Remove(name);
        Cluster.RunUntil(() => Cluster.Tasks(name).Count == 0, "its tasks are gone");
    }

    /// <summary>The reason of the task that still has no node after a while.</summary>
    protected async Task<Reason> WhyAsync(string name = Db)
    {
        Cluster.Run(30);
        SwarmTask waiting = Assert.Single(Cluster.Wanted(name), static t => t.Observed() == TaskState.Pending);
        WhyTaskResponse why = await new WhyExplainer(Cluster.Store, Cluster.Waiting, new(), Cluster.Time)
            .WhyTask(new() { TaskId = waiting.Id }, null!);
        return Assert.Single(why.Task.Reasons, static r => r.Kind == Reason.Types.Kind.NoNode);
    }

    /// <summary>The copies of a volume, as <c>volume inspect</c> has them: "n1 db", or "n2 released".</summary>
    protected async Task<string[]> CopiesAsync(string volume = "data")
    {
        Cluster.AdoptVolumes();
        return
        [
            .. (await Volumes.Inspect(new() { Name = volume }, null!)).Copies
                .Select(static c => $"{c.NodeName} {(c.Released ? "released" : string.Join(',', c.Services))}".TrimEnd()),
        ];
    }

    protected Task<LocalVolume> ReleaseAsync(string to = "", string node = "") =>
        Volumes.Release(new() { Name = "data", To = to, Node = node }, null!);

    protected async Task<RemoveLocalVolumeResponse> RemoveVolumeAsync(string node = "", bool force = false, string name = "data")
    {
        using var call = Call.From("n1");
        return await Volumes.Remove(new() { Name = name, Node = node, Force = force }, call);
    }

    private Task<string?> Delete(Node node, string volume, CancellationToken ct)
    {
        Deleted.Add($"{node.Id}/{volume}");
        return Task.FromResult(DeletionError);
    }
}

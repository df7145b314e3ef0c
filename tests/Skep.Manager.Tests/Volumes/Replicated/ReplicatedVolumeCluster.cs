using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Api;
using Skep.Manager.Dispatch.Writing;
using Skep.Manager.Tests.Orchestration;
using Skep.Manager.Volumes;
using Skep.Specs.Labels;

namespace Skep.Manager.Tests.Volumes;

/// <summary>Three members on three nodes, the empty node n4, and a stock Docker Engine.</summary>
public abstract class ReplicatedVolumeCluster : VolumeCluster
{
    private readonly ReplicatedVolumes _releaser;

    protected ReplicatedVolumeCluster()
    {
        _releaser = new(Cluster.Store, Cluster.Time, NullLogger.Instance);
        Cluster.Write(static tx => tx.Create(LittleManager.NewNode("stock-engine")));
        Array.ForEach(["n1", "n2", "n3"], node => Cluster.Change(node, MakeCurrent));
        Create(source: "data-{{.Task.Slot}}", replicas: 3, change: static spec =>
        {
            spec.Annotations.Labels["skep.replicated"] = "true";
            spec.Task.Placement = new() { MaxReplicas = 1 };
        });
        Cluster.RunUntilRunning(3, Db);
        MemberNodes = [.. Cluster.Running(Db).OrderBy(static task => task.Slot).Select(static task => task.NodeId)];
        Cluster.Write(static tx => tx.Create(LittleManager.NewNode("n4")));
        Cluster.Change("n4", MakeCurrent);
    }

    /// <summary>In the order of their slots.</summary>
    private protected string[] MemberNodes { get; }

    private protected SwarmTask Member(ulong slot) => Cluster.Running(Db).Single(task => task.Slot == slot);

    private protected void Report(ulong slot, string error, TaskState state = TaskState.Running)
    {
        SwarmTask task = Member(slot);
        var status = new Docker.Swarmkit.V1.TaskStatus(task.Status) { State = state, Err = error, Timestamp = Cluster.Now.ToTimestamp() };
        Cluster.Write(tx => StatusChanges.Observe(tx, task.Id, new(task.NodeId, Cluster.Now), status, "manager", Cluster.Now));
    }

    private protected bool IsOnNewNode() => Cluster.Tasks(Db).Exists(static task => task.NodeId == "n4");

    private protected void RemoveNode(string id)
    {
        Cluster.Set(id, NodeStatus.Types.State.Down);
        Cluster.Run(1);
        Cluster.Write(tx => tx.Remove<Node>(id));
    }

    private protected async Task RunAsync(int rounds = 10)
    {
        for (int round = 0; round < rounds; round++)
        {
            Cluster.Run(6);
            await _releaser.StepAsync(TestContext.Current.CancellationToken);
        }
    }

    private static void MakeCurrent(Node node) => node.Description.Engine.Labels[LabelLevel.EngineLabel] = $"{SkepLabels.Level}";
}

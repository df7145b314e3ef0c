using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Manager.Connections;
using Skep.Manager.Tests.Orchestration;
using Skep.Manager.VolumeOperations;
using Skep.V1;

namespace Skep.Manager.Tests.Volumes;

[Slow]
public sealed class Operations_in_a_storm : OperationCluster
{
    private static readonly string[] Nodes = ["n1", "n2", "n3"];

    public static TheoryData<int> AllSeeds => [.. Seeds.Take(Seeds.For(12, 12, 300), from: 1)];

    [Theory]
    [MemberData(nameof(AllSeeds))]
    public async Task Lose_no_write_keep_no_inconsistent_snapshot_and_leave_the_service_running(int seed)
    {
        var random = new Random(seed);
        string home = "n1";
        StartDatabase();
        Disks.BeforeStep = (_, _) => random.Next(60) switch
        {
            0 => throw new IOException("no space left on device"),
            1 => throw new NodeLostException("the connection was lost"),
            _ => Task.CompletedTask,
        };
        for (int round = 0; round < 15; round++)
        {
            string target = Nodes.Where(node => node != home).ElementAt(random.Next(2));
            if (Disks.Data.Remove((target, "data")) | (await CopiesAsync()).Contains($"{target} released"))
            {
                await RemoveVolumeAsync(node: target);
            }
            VolumeOperation operation = random.Next(3) == 0 ? Backup() : Move(target);
            for (int faults = random.Next(4); faults > 0; faults--)
            {
                Run(random.NextDouble() * 5);
                Disturb(random, random.Next(2) == 0 ? home : target);
            }

            home = Finish(operation).Length == 0 && operation.Kind == VolumeOperation.Types.Kind.Move ? target : home;

            AssertWritesOn(home);
            Assert.DoesNotContain(-1, Disks.Snapshots);
        }
    }

    private void Disturb(Random random, string node)
    {
        switch (random.Next(9))
        {
            case 0:
                Cluster.Update(static s => s.Task.ForceUpdate++, Db);
                break;
            case 1:
                Briefly(isOn => Cluster.Set(node, isOn ? NodeStatus.Types.State.Down : NodeStatus.Types.State.Ready));
                break;
            case 2:
                Briefly(isOn => Cluster.Set(node, isOn ? NodeSpec.Types.Availability.Drain : NodeSpec.Types.Availability.Active));
                break;
            case 3:
                Briefly(isOn => Cluster.FateOf = _ => isOn ? Fate.FailsAfter(0) : Fate.Runs);
                break;
            case 4:
                Briefly(isOn => Cluster.Update(s => s.Replicated.Replicas = isOn ? 0UL : 1, Db));
                break;
            case 5:
                // It may be too late.
                Assert.True(Record.Exception(Cancel) is null or RpcException);
                break;
            default:
                ChangeLeader();
                break;
        }

        void Briefly(Action<bool> set)
        {
            set(true);
            Run(random.NextDouble() * 3);
            set(false);
        }
    }
}

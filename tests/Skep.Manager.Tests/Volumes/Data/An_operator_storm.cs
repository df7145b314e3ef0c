using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Manager.VolumeOperations;
using Skep.Scheduling;
using Skep.V1;
using Xunit.Sdk;

namespace Skep.Manager.Tests.Volumes;

/// <summary>
/// Random ordinary actions on a database that has moved in from Compose. In each tick, the harness checks against the
/// disks that a task finds every acknowledged write, and that its directory has no second writer. After each action, a
/// copy with all writes must exist, no snapshot may be empty, and the advice must bring the service back.
/// </summary>
[Slow]
public sealed class An_operator_storm : CheckedCluster
{
    private const int Rounds = 12;

    private Random _random = null!;
    private Snapshot? _clusterBackup;
    private string _name = "db";
    private int _version;

    public static TheoryData<int> AllSeeds => [.. Seeds.Take(Seeds.For(8, 20, 2_000), from: 1)];

    private string Home =>
        Nodes.MaxBy(node => Disks.Data.GetValueOrDefault((node, Data)) == Written[Data] ? GenerationOn(node) : 0)!;

    private bool HasOperation => Cluster.Store.Read(StoredOperations.Active).Count > 0;

    [Theory]
    [MemberData(nameof(AllSeeds))]
    public async Task Loses_no_write_and_gives_no_directory_a_second_writer(int seed)
    {
        _random = new(seed);
        Disks.Data[(Nodes[_random.Next(3)], Data)] = Written[Data] = 5;
        Run(2);
        Deploy(Database(_name));
        for (int round = 0; round < Rounds; round++)
        {
            await ActAsync();
            Interfere();

            await RecoverAsync();
            Assert.All(Disks.Snapshots, static writes => Assert.True(writes > 0));
        }
    }

    [Fact]
    public async Task Notices_agents_that_do_not_look_at_their_disks()
    {
        AgentsCheck = false;

        FailException failure =
            await Assert.ThrowsAsync<FailException>(() => Loses_no_write_and_gives_no_directory_a_second_writer(1));

        Assert.Matches(@"^data has \d+ of \d+ writes", failure.Message);
    }

    private static void IgnoreRefusal(Func<object> request) =>
        Assert.True(Record.Exception(request) is null or RpcException);

    // The output shows how a failed seed came about.
    private int Choose(string what, int count)
    {
        int choice = _random.Next(count);
        StoredVolume? record = Cluster.Store.Read(static view => StoredVolumes.Find(view, Data));
        TestContext.Current.TestOutputHelper?.WriteLine($"{Cluster.Now:mm:ss.f} {what}: {choice}; {string.Join(' ', Disks.Data)} {record}");
        return choice;
    }

    private ulong GenerationOn(string node) =>
        Disks.Identities.GetValueOrDefault((node, Data)) is { IsSuperseded: false } identity ? identity.Generation + 1 : 1;

    private async Task ActAsync()
    {
        switch (Choose("action", 7))
        {
            case 0:
                StartDeployment(Database(_name, $"db:{++_version}"), prune: true);
                break;
            case 1:
                _name = $"db{++_version}";
                StartDeployment(
                    Database(_name, _random.GetItems<string>(["db:1", "db:1", "missing", "crash"], 1)[0]), prune: true);
                break;
            case 2 or 3:
                string target = _random.GetItems<string>([.. Nodes.Except([Home])], 1)[0];
                await DeleteOldCopyAsync(target);
                IgnoreRefusal(() => Move(target));
                break;
            case 4:
                IgnoreRefusal(Backup);
                break;
            case 5 when Disks.Snapshots.Count > 0:
                RebootWithoutDisk(Home);
                Run(_random.NextDouble() * 5);
                Written[Data] = Disks.Snapshots[^1];
                Assert.Empty(Finish(Restore()));
                break;
            default:
                Action mount = RebootWithoutDisk(Home);
                Run(_random.NextDouble() * 5);
                IgnoreRefusal(Backup);
                RunUntil(() => !HasOperation);
                mount();
                break;
        }
    }

    private void Interfere()
    {
        for (int faults = _random.Next(4); faults > 0; faults--)
        {
            Run(_random.NextDouble() * 3);
            string node = Nodes[_random.Next(3)];
            switch (Choose($"fault on {node}", 7))
            {
                case 0:
                    Briefly(
                        isOn => Cluster.Set(node, isOn ? NodeStatus.Types.State.Down : NodeStatus.Types.State.Ready));
                    break;
                case 1:
                    Briefly(isOn => Cluster.Set(node, isOn ? NodeSpec.Types.Availability.Drain : NodeSpec.Types.Availability.Active));
                    break;
                case 2:
                    EndTasks(task => task.NodeId == node);
                    break;
                case 3:
                    _clusterBackup = BackUpCluster();
                    break;
                case 4 when _clusterBackup is not null:
                    // A manager's loss takes longer to repair than the nodes' next reports.
                    Array.ForEach(Nodes, Report);
                    RestoreCluster(_clusterBackup);
                    break;
                default:
                    ChangeLeader();
                    break;
            }
        }

        void Briefly(Action<bool> set)
        {
            set(true);
            Run(_random.NextDouble() * 3);
            set(false);
        }
    }

    private async Task RecoverAsync()
    {
        RunUntil(() => !HasOperation);
        Run(2);
        if (Problems.Exists(static problem => problem.Contains("was in progress when the cluster was backed up", StringComparison.Ordinal)))
        {
            await ReleaseAsync(to: Home);
        }
        Assert.Equal(Deployment.Types.State.Succeeded, Deploy(Database(_name), prune: true).State);
        AssertWritesOn(Home);
    }

    // After a cluster restore, the record may not know the copy.
    private async Task DeleteOldCopyAsync(string node)
    {
        if (Cluster.Store.Read(static view => StoredVolumes.Find(view, Data))!.CopyOn(node) is not null)
        {
            await RemoveVolumeAsync(node);
        }
        Erase(node);
    }
}

using System.Text.RegularExpressions;
using Docker.Swarmkit.V1;
using Grpc.Core;
using Skep.Manager.VolumeOperations;
using Skep.Specs;
using Skep.V1;
using Xunit.Sdk;

namespace Skep.Manager.Tests.Volumes;

/// <summary>
/// Random ordinary actions and faults on a project that has moved in from Compose. The harness checks the first two
/// invariants in each tick. After each round, the advice must bring every service back with all its writes, and no snapshot
/// may be empty.
/// </summary>
[Slow]
[Collection<WithRealAgents>]
public sealed partial class An_operator_storm : AgentCluster
{
    private const int Rounds = 12;

    private Random _random = null!;
    private PlantedFault _planted;
    private StormStack _file = new();
    private Snapshot? _clusterBackup;
    private Action? _mountDisk;
    private bool _isPruned;

    public static TheoryData<int> AllSeeds => [.. Seeds.Take(Seeds.For(8, 20, 2_000), from: 1)];

    private bool HasOperation => Cluster.Store.Read(StoredOperations.Active).Count > 0;

    private string CacheVolume => ImageVolumes.Of(Cluster.Service(IdOf("cache")).Spec).Single().Name;

    [Theory]
    [MemberData(nameof(AllSeeds))]
    [InlineData(78644508)] // restores a cluster backup that was taken during a move
    [InlineData(17351526)] // ends with a task that was replaced before it had a node
    public Task Loses_no_write_and_gives_no_directory_a_second_writer(int seed) => RunAsync(() => Storm(seed));

    [Theory]
    [InlineData(PlantedFault.RenameOverlaps, "has a second writer")]
    [InlineData(PlantedFault.StartsUnchecked, "has 0 of")]
    [InlineData(PlantedFault.MoveLeavesNoTrace, "has [1-9][0-9]* of")]
    [InlineData(PlantedFault.ImageVolumesIgnored, "^/cache has 0 of")]
    [InlineData(PlantedFault.NothingReported, "^/data has 0 of")]
    public async Task Finds_what_the_previous_release_did(PlantedFault fault, string symptom)
    {
        foreach (int seed in Enumerable.Range(1, 100))
        {
            var storm = new An_operator_storm { _planted = fault };
            Exception? failure = await Record.ExceptionAsync(() => storm.RunAsync(() => storm.Storm(seed), fault));
            if (failure is FailException && Regex.IsMatch(failure.Message, symptom))
            {
                TestContext.Current.TestOutputHelper?.WriteLine($"seed {seed}: {failure.Message}");
                return;
            }
        }
        Assert.Fail("no seed has found it");
    }

    private static void IgnoreRefusal(Func<object> request) => Assert.True(Record.Exception(request) is null or RpcException);

    private void Storm(int seed, params Action[] further)
    {
        _random = new(seed);
        MoveIn();
        Action[] actions =
        [
            Update, Rename, Scale, RollBack, MoveAVolume, MoveAndRestoreCluster, BackUp, BootWithoutDisk, DrainAndPrune, Clone,
            .. further,
        ];
        for (int round = 0; round < Rounds; round++)
        {
            Choose(actions);
            for (int faults = _random.Next(4); faults > 0; faults--)
            {
                RunAWhile();
                Choose([RestartEngine, Partition, LoseNode, Drain, Elect, Elect, TakeClusterBackup, RestoreFromClusterBackup]);
            }
            if (_random.Next(4) == 0)
            {
                AssertOutagesAreNamed();
            }
            FollowAdvice();
            Assert.All(Disks.Snapshots, static writes => Assert.True(writes > 0));
        }

        // An incident that has recurred ends only after a longer quiet time.
        List<Incident> outages = ObserveIncidents(seconds: 4, skipped: TimeSpan.FromMinutes(31))
            .FindAll(static incident => incident.Severity == ProblemSeverity.Critical);
        Assert.True(outages.Count == 0, $"still open: {string.Join('\n', outages)}\n{string.Join('\n', Problems)}\n{Cluster.Describe()}");
    }

    // Nobody repairs anything for a minute. The engines say which services were of no use, not the store.
    private void AssertOutagesAreNamed()
    {
        if (!ServicesWithoutContainer().Any())
        {
            return;
        }
        HashSet<string> down = [.. ServicesWithoutContainer()];
        List<Incident> open = ObserveIncidents(seconds: 60, eachSecond: () => down.IntersectWith(ServicesWithoutContainer()));
        string[] unnamed = [.. down.Except(open.Select(static incident => incident.Subject))];
        Assert.True(unnamed.Length == 0, $"no incident names {string.Join(", ", unnamed)}\n{Cluster.Describe()}");
    }

    private IEnumerable<string> ServicesWithoutContainer() => Cluster.Store.CaptureLists().List<Service>()
        .Where(static service => !service.Spec.WantsNoTasks()).Select(static service => service.Spec.Annotations.Name)
        .Except(Containers.Select(static container => container.ServiceName));

    // The output shows how a failed seed came about.
    private void Choose(Action[] choices)
    {
        Action choice = choices[_random.Next(choices.Length)];
        string disks = string.Join(' ', Disks.Data.Select(static d => $"{d.Key.Node}:{string.Concat(d.Key.Volume.Take(14))}={d.Value}"));
        TestContext.Current.TestOutputHelper?.WriteLine($"{Cluster.Now:mm:ss.f} {choice.Method.Name}; {disks}");
        choice();
        AssertCachedStatesAreCurrent();
    }

    private string AnyNode() => Nodes[_random.Next(Nodes.Length)];

    private void RunAWhile() => Run(_random.NextDouble() * 3);

    private string HomeOf(string volume, string path) => Nodes
        .Where(node => Disks.Data.GetValueOrDefault((node, volume)) == Acknowledged[path])
        .OrderBy(node => Disks.Identities.GetValueOrDefault((node, volume)) is { IsSuperseded: false } own ? own.Generation + 1 : 0)
        .LastOrDefault() ?? throw FailException.ForFailure($"no disk has all writes to {path}");

    // A node that is lost before it has reported an image's first write is beyond the guarantee, so that has no faults.
    private void MoveIn()
    {
        SavesAtStop = _random.Next(2) == 0;
        Disks.Data[(AnyNode(), Data)] = Acknowledged[StormStack.DataPath] = 5;
        if (_random.Next(2) == 0)
        {
            Disks.Data[(AnyNode(), StormStack.Directory)] = Acknowledged[StormStack.FilesPath] = 5;
        }
        ReportAll();
        Assert.Equal(Deployment.Types.State.Succeeded, Deploy(_file.Services, prune: true).State);
        _file = _file with { Version = 1 };
        Assert.Equal(Deployment.Types.State.Succeeded, Deploy(_file.Services, prune: true).State);
    }

    private void Update()
    {
        _file = _file with { Version = _file.Version + 1, DatabaseImage = $"db:{_file.Version + 2}" };
        StartDeployment(_file.Services, prune: true);
    }

    private void Rename()
    {
        StormStack old = _file;
        _file = _file with { Version = old.Version + 1, Database = $"db{old.Version}", Uploads = $"uploads{old.Version}" };
        string image = _random.GetItems([_file.DatabaseImage, _file.DatabaseImage, "missing", "crash"], 1)[0];
        StackService[] services = (_file with { DatabaseImage = image }).Services;
        StartDeployment(_planted == PlantedFault.RenameOverlaps ? [.. services, old.Services[0]] : services, prune: true);
    }

    private void Scale()
    {
        _file = _file with { Readers = (ulong)_random.Next(1, 5) };
        StartDeployment((_file with { Writers = (ulong)_random.Next(2) }).Services, prune: true);
    }

    private void RollBack()
    {
        Update();
        RunAWhile();
        string id = IdOf(_random.GetItems([_file.Database, _file.Uploads, "cache"], 1)[0]);
        if (Cluster.Service(id).PreviousSpec is not null)
        {
            Cluster.RollBack(id);
        }
    }

    private void MoveAVolume()
    {
        var request = new MoveVolumeRequest { Volume = _random.Next(3) == 0 ? CacheVolume : Data, NodeId = AnyNode() };
        IgnoreRefusal(() => Request((api, call) => api.Move(request, call)));
    }

    private void BackUpClusterAndMove()
    {
        TakeClusterBackup();
        MoveAVolume();
        RunUntil(() => !HasOperation);
        RunAWhile();
    }

    private void MoveAndRestoreCluster()
    {
        BackUpClusterAndMove();
        RestoreFromClusterBackup();
    }

    private void BackUp() => IgnoreRefusal(Backup);

    private void BootWithoutDisk()
    {
        (string volume, string path) = _random.GetItems(
            [(Data, StormStack.DataPath), (CacheVolume, SimulatedContainer.ImagePath), (StormStack.Directory, StormStack.FilesPath)], 1)[0];
        string node = HomeOf(volume, path);
        Agents[node].Engine.KillAll();
        _mountDisk = volume == StormStack.Directory ? Agents[node].Engine.BootWithoutDisk(volume) : Disks.Unmount((node, volume));
        RunAWhile();
        Choose([BackUp, Update, Rename]);
    }

    private void DrainAndPrune()
    {
        string node = HomeOf(Data, StormStack.DataPath);
        Assert.Empty(Finish(Backup()));
        Cluster.Drain(node);
        RunUntil(() => !Agents[node].Engine.Running.Any());
        _ = Disks.Unmount((node, Data));
        _isPruned = true;

        // The user gives up what was written after the backup.
        Acknowledged[StormStack.DataPath] = Disks.Snapshots[^1];
        Cluster.Set(node, NodeSpec.Types.Availability.Active);
    }

    // A copy of a machine is refused under its old identity, and joins with a new one. Its volume then falls behind.
    private void Clone()
    {
        if (_random.Next(2) == 0)
        {
            BackUpClusterAndMove();
        }
        string home = HomeOf(Data, StormStack.DataPath);
        foreach (string clone in Nodes.Where(node => !Disks.Data.ContainsKey((node, Data))).Take(1))
        {
            Disks.Data[(clone, Data)] = Disks.Data[(home, Data)];
            Disks.Identities[(clone, Data)] = Disks.Identities[(home, Data)];
        }
        ReportAll();
    }

    private void RestartEngine() => Agents[AnyNode()].Engine.KillAll();

    private void Partition() => CutOff(AnyNode(), isDown: _random.Next(2) == 0);

    private void LoseNode()
    {
        string node = AnyNode();
        Agents[node].Engine.KillAll();
        CutOff(node, isDown: true);
    }

    private void CutOff(string node, bool isDown)
    {
        Agents[node].Disconnect();
        RunAWhile();
        Cluster.Set(node, isDown ? NodeStatus.Types.State.Down : NodeStatus.Types.State.Ready);
        RunAWhile();
        Cluster.Set(node, NodeStatus.Types.State.Ready);
        Agents[node].Connect();
    }

    // The advice is what activates it again, if a task needs it.
    private void Drain() => Cluster.Drain(AnyNode());

    private void Elect() => ChangeLeader();

    private void TakeClusterBackup() => _clusterBackup = BackUpCluster();

    private void RestoreFromClusterBackup()
    {
        if (_clusterBackup is null)
        {
            return;
        }

        // A manager's loss takes longer to repair than the nodes' next reports.
        ReportAll();
        Array.ForEach(Nodes, node => Agents[node].Disconnect());
        RestoreStore(_clusterBackup);
        foreach (string node in Nodes.OrderBy(_ => _random.Next()))
        {
            Agents[node].Connect();
            Run(_random.NextDouble());
        }
    }

    private void FollowAdvice()
    {
        for (int attempts = 0; !IsWhole(); attempts++)
        {
            RunUntil(() => !HasOperation);
            IEnumerable<string> names = Cluster.Store.Read(static view => view.List<Service>().Select(NameOf).ToList());
            string advice = string.Join('\n', Problems.Concat(names.Select(AdviceFor)));
            Assert.True(
                attempts < 20, $"the advice does not help:\n{advice}\n{Deployment}\n{Cluster.Describe()}\n{string.Join(", ", Containers)}");
            Follow(advice, attempts);
            Run(3);
        }
        _isPruned = false;
        Array.ForEach(Nodes, node => Cluster.Set(node, NodeSpec.Types.Availability.Active));
        RunUntilWritten(StormStack.DataPath);
        RunUntilWritten(StormStack.FilesPath);

        static string NameOf(Service service) => service.Spec.Annotations.Name["shop_".Length..];
    }

    // All services of the file run as declared, and no other does.
    private bool IsWhole()
    {
        if (HasOperation || _mountDisk is not null)
        {
            return false;
        }
        DeployStackResponse response = StartDeployment(_file.Services, prune: true);
        Run(1);
        return response.Deployment is not null && Deployment.State == Deployment.Types.State.Succeeded
            && Containers.Count(static container => container.ExitsAt is null) == 3 + (int)_file.Readers;
    }

    private void Follow(string advice, int attempts)
    {
        foreach (Match drained in Regex.Matches(advice, @"swarmctl node activate (\w+)"))
        {
            Cluster.Set(drained.Groups[1].Value, NodeSpec.Types.Availability.Active);
        }
        FollowAdviceForTheStack(advice);
        if (_mountDisk is not null)
        {
            (Action mount, _mountDisk) = (_mountDisk, null);
            mount();
            ReportAll();
        }
        else if (_isPruned && Regex.IsMatch(advice, "swarmctl volume restore data --replace|volume data.* or restore it"))
        {
            IgnoreRefusal(Restore);
            return;
        }
        if (attempts > 2 && Regex.Match(advice, @"they do not: swarmctl volume release (\S+) --to (\w+)") is { Success: true } newer)
        {
            Release(newer.Groups[1].Value, to: newer.Groups[2].Value);
        }

        // The cluster was restored in the middle of a move, whose target the user checks and accepts.
        Match other = Regex.Match(advice, @"volume (\S+) on node \w+ has other data than before");
        if (attempts > 5 && other.Success)
        {
            ReleaseToHome(other.Groups[1].Value);
        }
        foreach (Match undecided in Regex.Matches(advice, @"of volume (\S+).* was in progress when the cluster was backed up"))
        {
            ReleaseToHome(undecided.Groups[1].Value);
        }
    }

    private void ReleaseToHome(string volume) =>
        Release(volume, to: HomeOf(volume, volume == Data ? StormStack.DataPath : SimulatedContainer.ImagePath));

    private void Release(string volume, string to) =>
        IgnoreRefusal(() => Volumes.Release(new() { Name = volume, To = to }, null!).GetAwaiter().GetResult());
}

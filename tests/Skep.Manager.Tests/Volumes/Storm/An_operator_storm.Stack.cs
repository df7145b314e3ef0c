using System.Text.RegularExpressions;
using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.StackBackups;
using Skep.Manager.Tests.StackBackups;
using Skep.Manager.Tests.Stacks;
using Skep.Manager.VolumeOperations;
using Skep.Specs;
using Skep.Specs.Labels;
using Skep.V1;
using StepAction = Skep.V1.VolumeStep.Types.Action;

namespace Skep.Manager.Tests.Volumes;

// The actions on the stack as a whole.
public sealed partial class An_operator_storm
{
    private SimulatedRepository? _repository;
    private StackBackupsService _backups = null!;

    [Theory]
    [MemberData(nameof(AllSeeds))]
    [InlineData(87273909)] // restores the stack to another node after a restore of the cluster
    [InlineData(41343163)] // restores a cluster backup that was taken just after a restore of the stack, and prunes the volume
    [InlineData(41343817)] // restores a cluster backup that was taken during a backup of the stack
    [InlineData(89791879)] // restores the cluster after a directory was restored to another node, and written there
    [InlineData(70783664)] // restores the stack to a node that has an incomplete copy from a failed move
    [InlineData(24854209)] // restores a renamed service's directory to another node, and deploys before that service is pruned
    [InlineData(19697867)] // restores the cluster, and then finds a directory missing for which a task already waits
    [InlineData(67185514)] // restores the cluster while the node to which a directory has moved lacks its disk
    [InlineData(66142689)] // restores the cluster just after a directory was restored, while another node has an old copy
    [InlineData(11251551)] // restores the cluster to when a service had no replicas, and renames it while another node has an old copy
    public Task Loses_no_write_when_the_stack_is_rolled_back_stopped_backed_up_and_restored(int seed) => RunAsync(() =>
    {
        EnableStackBackups();
        Storm(seed, RollBackStack, RollBackStack, StopStack, StopStack, BackUpStack, BackUpStack, RestoreStack, RestoreStack, RestoreStack);

        // After all that, they still work.
        Assert.Empty(Finish(Await(_backups.Backup(new() { Stack = Shop.Name }, StackCluster.Call))));
        Run(1);
        long given = Acknowledged[StormStack.DataPath];
        Assert.Empty(Finish(StartRestore().Operation));
        Assert.Contains(Disks.Data, disk => disk.Key.Volume.StartsWith("data-replaced-", StringComparison.Ordinal) && disk.Value >= given);
        FollowAdvice();
    });

    [Theory]
    [InlineData("renamed")]
    [InlineData("third")]
    public Task A_service_renamed_since_the_backup_follows_its_directory_to_another_node(string nextName) => RunAsync(() =>
    {
        string home = BackUpBindAndRename();
        Cluster.Drain(home);
        Assert.Empty(Finish(StartRestore().Operation));
        RunUntilWritten(StormStack.FilesPath);

        // This supersedes the restore's deployment, which has not pruned the renamed service yet.
        Assert.Equal(Deployment.Types.State.Running, Deployment.State);
        Cluster.Set(home, NodeSpec.Types.Availability.Active);
        Deploy((_file with { Uploads = nextName }).WithBind, prune: true);

        Assert.NotEqual(home, NodeOfTask(nextName));
    });

    [Fact]
    public Task The_check_for_newer_files_stays_while_a_service_is_pinned_away_from_the_restored_directory() => RunAsync(() =>
    {
        string home = BackUpBindAndRename();
        Cluster.Drain(home);
        RunUntil(() => !Containers.Any());
        Service renamed = Cluster.Service(IdOf("renamed"));
        Cluster.Write(tx => ServiceData.Change(tx, renamed, found => found.RestoredAt = Cluster.Time.GetUtcNow().ToTimestamp()));
        string? pin = home, pinWhenCheckEnded = null;
        Cluster.OnCommit += commit =>
        {
            List<object> changed = [.. commit.Changes.Select(static change => change.Object)];
            pin = changed.OfType<Service>().LastOrDefault(s => s.Id == renamed.Id) is { } now ? HostBinds.NodeOf(now.Spec) : pin;
            if (changed.OfType<Resource>().Select(ServiceData.Stored.Read).Any(EndsCheck))
            {
                pinWhenCheckEnded ??= pin;
            }
        };

        Assert.Empty(Finish(StartRestore().Operation));
        RunUntilWritten(StormStack.FilesPath);

        Assert.Equal(NodeOfTask("uploads"), pinWhenCheckEnded);

        bool EndsCheck((string Key, StoredServiceData Value)? data) => data is (var id, { RestoredAt: null }) && id == renamed.Id;
    });

    [Fact]
    public Task A_service_that_was_renamed_and_moved_since_the_backup_returns_to_its_restored_directory() => RunAsync(() =>
    {
        string home = BackUpBindAndRename(), target = Nodes.First(node => node != home);
        Change("renamed", static spec => spec.Replicated.Replicas = 0);
        RunUntil(() => !Containers.Any());
        Disks.Data[(target, StormStack.Directory)] = Acknowledged[StormStack.FilesPath];
        Change("renamed", spec => (spec.Replicated.Replicas, spec.Annotations.Labels[SkepLabels.BindNode.Name]) = (1, target));
        RunUntilWritten(StormStack.FilesPath);

        Assert.Empty(Finish(StartRestore().Operation));
        RunUntilWritten(StormStack.FilesPath);

        Assert.Equal(home, NodeOfTask("uploads"));
        Assert.Equal(home, HostBinds.NodeOf(Cluster.Service(IdOf("renamed")).Spec));
    });

    private protected override Task<IVolumeSession> OpenAsync(string node, VolumeSessionRequest request, CancellationToken ct)
    {
        if (_repository is null)
        {
            return base.OpenAsync(node, request, ct);
        }
        return Thread.RunAsync<IVolumeSession>(() =>
        {
            var onDisk = new VolumeSessionRequest(request) { Volume = request.Directory.Length > 0 ? request.Directory : request.Volume };
            IVolumeSession? disk = request.OperationId.Length > 0 ? base.OpenAsync(node, onDisk, ct).Result : null;
            return new StackSession(this, onDisk.Volume, disk, _repository.Open(disk));
        });
    }

    private void EnableStackBackups()
    {
        _repository = new(Cluster.Time);
        Cluster.Write(static tx => StoredRepositories.Put(tx, new() { Name = "offsite", Repository = Repository }));
        WaitForPoolWith(Thread);
        OnLeaderChange += StartStackLoops;
        OnTick += CancelBackupThatWaits;
        StartStackLoops();
    }

    /// <returns>The node of the directory.</returns>
    private string BackUpBindAndRename()
    {
        EnableStackBackups();
        Deploy(_file.WithBind);
        Assert.Empty(Finish(Await(_backups.Backup(new() { Stack = Shop.Name }, StackCluster.Call))));
        Deploy((_file with { Uploads = "renamed" }).WithBind, prune: true);
        return NodeOfTask("renamed");
    }

    private void StartStackLoops()
    {
        Cluster.Start(Stacks.NewSequencer());
        _backups = new(new(Cluster.Store, Stacks, Digest, Leader, OpenAsync, new(null!), Cluster.Time) { KeyIterations = 1 });
        Leader.RunForStack = _backups.RunAsync;
    }

    // It would wait for a quarter of an hour for tasks whose node is drained.
    private void CancelBackupThatWaits()
    {
        if (Cluster.Store.Read(view => StoredOperations.ActiveOn(view, VolumeBackups.OfStack(Shop.Name))) is { Backup: not null } backup
            && Cluster.Now - backup.Operation.CreatedAt.ToDateTimeOffset() > TimeSpan.FromMinutes(1))
        {
            IgnoreRefusal(() => Await(_backups.Cancel(new() { Name = Shop.Name }, StackCluster.Call)));
        }
    }

    private T Await<T>(Task<T> call)
    {
        while (!call.IsCompleted)
        {
            Thread.Serve();
        }
        return call.GetAwaiter().GetResult();
    }

    // To any of the last deployments, which may have had other names for the services.
    private void RollBackStack()
    {
        Choose([Update, Rename, Scale]);
        RunAWhile();
        ulong earlier = Math.Max(Deployment.Number, 7) - (ulong)_random.Next(1, 7);
        var request = new DeployStackRequest { Stack = new() { Name = Shop.Name }, RollbackTo = earlier, Prune = _random.Next(2) == 0 };
        IgnoreRefusal(() => Await(Stacks.Deploy(request, StackCluster.Call)));
    }

    private void StopStack()
    {
        Choose([Update, MoveAVolume, BackUpStack, RunAWhile]);
        IgnoreRefusal(() => Await(Stacks.Stop(new() { Name = Shop.Name }, StackCluster.Call)));
        RunAWhile();
        Choose([StartStack, StartStack, Rename, MoveAVolume, BackUpStack]);
    }

    private void StartStack() => IgnoreRefusal(() => Await(Stacks.Start(new() { Name = Shop.Name }, StackCluster.Call)));

    private void BackUpStack() => IgnoreRefusal(() => Await(_backups.Backup(new() { Stack = Shop.Name }, StackCluster.Call)));

    private void RestoreStack()
    {
        BackUpStack();
        RunUntil(() => !HasOperation);
        Choose([Update, Rename, MoveAVolume, RunAWhile]);
        RunUntil(() => !HasOperation);
        IgnoreRefusal(StartRestore);
        Run(_random.NextDouble() * 5);
    }

    private RestoreStackResponse StartRestore()
    {
        var request = new RestoreStackRequest { From = new() { Stack = Shop.Name }, Replace = true };
        return Await(_backups.Restore(Await(_backups.PrepareRestore(request, StackCluster.Call)).Request, StackCluster.Call));
    }

    private void FollowAdviceForTheStack(string advice)
    {
        foreach (Match newer in Regex.Matches(advice, @"with the newer files: swarmctl service update shop_(\w+) .*bind-node=(\w+)"))
        {
            Change(newer.Groups[1].Value, spec => spec.Annotations.Labels[SkepLabels.BindNode.Name] = newer.Groups[2].Value);
        }

        Match choice = Regex.Match(advice, @"several nodes have data in \S+: (.*)\. Choose one: swarmctl service update shop_(\w+)");
        if (choice.Success && UploadsWereRenamedWithoutReplicas())
        {
            string home = HomeOf(StormStack.Directory, StormStack.FilesPath);
            Assert.Contains(home, choice.Groups[1].Value, StringComparison.Ordinal);
            Change(choice.Groups[2].Value, spec => spec.Annotations.Labels[SkepLabels.BindNode.Name] = home);
        }

        foreach (Match old in Regex.Matches(advice, @"delete that first: swarmctl volume rm (\S+) --node (\w+)"))
        {
            IgnoreRefusal(() => RemoveCopy(old.Groups[1].Value, old.Groups[2].Value));
        }

        // The operator knows that a missing directory is only on a disk that is not mounted.
        string applicable = Regex.Replace(advice, @"If they are lost, restore [^.]*\.", "");
        if (applicable.Contains("swarmctl stack restore shop", StringComparison.Ordinal))
        {
            IgnoreRefusal(StartRestore);
        }
        else if (advice.Contains("swarmctl stack start shop", StringComparison.Ordinal))
        {
            StartStack();
        }
    }

    // The deployment then has nothing to stop, so the new service has no predecessor to follow. No other rename may need a choice.
    private bool UploadsWereRenamedWithoutReplicas() => Cluster.Store.CaptureLists().List<Service>().Any(service =>
        HostBinds.NodeOf(service.Spec) is not null && service.Id != IdOf(_file.Uploads) && service.Spec.WantsNoTasks()
        && !service.Spec.Annotations.Labels.ContainsKey(StackLabels.StoppedFor));

    private RemoveLocalVolumeResponse RemoveCopy(string volume, string node)
    {
        RemoveLocalVolumeResponse response = Await(RemoveVolumeAsync(node, name: volume));
        _ = Disks.Unmount((node, volume));
        return response;
    }

    /// <summary>Keeps the steps of a stack's operations on the test's thread, and notes when a restore gives up the later writes.</summary>
    private sealed class StackSession(An_operator_storm storm, string volume, IVolumeSession? disk, IVolumeSession withRepository)
        : IVolumeSession
    {
        private bool _hasFetched;

        public async Task<VolumeStepResult> RunAsync(VolumeStep step, DataSource? input, DataSink? output, CancellationToken ct)
        {
            bool isOfStack = step.FromCopy || step.Action == StepAction.Copy || step.Repository?.Location.Contains("/_stack.") == true;
            _hasFetched |= isOfStack && step.Action == StepAction.Fetch;
            if (step.Action == StepAction.Activate)
            {
                storm.Disks.OnActivation = _hasFetched ? writes => storm.Acknowledged[PathOf(volume)] = writes : null;
            }
            IVolumeSession session = isOfStack ? withRepository : disk ?? withRepository;
            return await await storm.Thread.RunAsync(() => session.RunAsync(step, input, output, ct));
        }

        public void Dispose() => withRepository.Dispose();

        private static string PathOf(string volume) => volume switch
        {
            Data => StormStack.DataPath,
            StormStack.Directory => StormStack.FilesPath,
            _ => SimulatedContainer.ImagePath,
        };
    }
}

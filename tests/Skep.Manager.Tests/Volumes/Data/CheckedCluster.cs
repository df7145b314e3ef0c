using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Manager.Incidents;
using Skep.Manager.Orchestration;
using Skep.Manager.Problems;
using Skep.Manager.Recovery;
using Skep.Manager.Scheduling;
using Skep.Manager.Stacks;
using Skep.Manager.Tests.Stacks;
using Skep.Manager.Tests.Support;
using Skep.Manager.VolumeOperations;
using Skep.Manager.Why;
using Skep.Scheduling;
using Skep.Specs;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Tests.Volumes;

/// <summary>
/// Adds stacks, and agents that report their disks and ask before they start a task. In each tick, it checks that no
/// directory has two writers.
/// </summary>
public abstract class CheckedCluster : OperationCluster
{
    protected const string Data = "data";

    protected static readonly string[] Nodes = ["n1", "n2", "n3"];

    private readonly SharedFleet _fleet = new();
    private WhyExplainer _why = null!;
    private int _ticks;

    protected CheckedCluster()
    {
        Cluster.MayEnter = MayEnter;
        Cluster.FateOf = StackCluster.FateOf;
        (OnLeaderChange, OnTick) = (StartDeployer, Tick);
        StartDeployer();
    }

    protected StacksService Stacks { get; private set; } = null!;

    private protected ClusterDigest Digest => _why.Digest;

    /// <summary>False for agents of release 0.3.0, which neither report nor ask.</summary>
    protected bool AgentsCheck { get; set; } = true;

    /// <summary>The nodes that do not respond when a plan asks for their volumes.</summary>
    protected HashSet<string> SilentNodes { get; } = [];

    protected int MaxReported { get; set; } = NamedVolumes.MaxReported;

    /// <summary>The containers that write to a volume and are not tasks.</summary>
    protected Dictionary<(string Node, string Volume), string> ForeignWriters { get; } = [];

    protected List<SwarmTask> Writers => Cluster.Store.Read(static view => view.List<SwarmTask>()
        .Where(t => t.Observed() == TaskState.Running && !TaskFacts.IsUnreachable(view.Get<Node>(t.NodeId))
            && LocalVolumes.MountsAny(t.Spec))
        .ToList());

    /// <summary>A service of the stack with a volume, as a compose file without <c>replicas</c> declares it.</summary>
    protected static StackService Database(string name, string image = "db:1", bool isExternal = false)
    {
        Mount mount = VolumeMount(Data);
        mount.VolumeOptions = isExternal ? new() : new() { Labels = { [StackLabels.Namespace] = Shop.Name } };
        return new(Shop.Service(name, image).With(spec => spec.Task.Container.Mounts.Add(mount))) { KeepsReplicas = true };
    }

    protected override DiskVolume Inspect(string node, string volume) =>
        new(Disks.Inspect(node, volume)) { ForeignWriter = ForeignWriters.GetValueOrDefault((node, volume), "") };

    protected DeployStackResponse StartDeployment(StackService service, bool prune = false) => StartDeployment([service], prune);

    protected DeployStackResponse StartDeployment(StackService[] services, bool prune = false) => StartDeployment(Shop.Of(services), prune);

    protected DeployStackResponse StartDeployment(StackSpec stack, bool prune)
    {
        _fleet.Set(Cluster.Store.Read(SchedulerCore.From).Fleet);
        return Stacks.Deploy(new() { Stack = stack, Prune = prune }, StackCluster.Call).GetAwaiter().GetResult();
    }

    protected Deployment Deployment =>
        Stacks.Get(new() { Name = Shop.Name }, StackCluster.Call).GetAwaiter().GetResult().Deployment;

    protected Deployment Deploy(StackService service, bool prune = false) => Deploy([service], prune);

    protected Deployment Deploy(StackService[] services, bool prune = false)
    {
        Assert.Empty(StartDeployment(services, prune).Plan.AllErrors());
        RunUntil(() => Deployment.State != Deployment.Types.State.Running);
        return Deployment;
    }

    protected ServiceExplanation Why(string service = Db) =>
        _why.WhyService(new() { Service = service }, StackCluster.Call).GetAwaiter().GetResult().Service;

    /// <summary>Records incidents for a while, as a new leader would.</summary>
    /// <param name="skipped">How far the clock jumps halfway through.</param>
    /// <returns>Those that are open at the end.</returns>
    protected List<Incident> ObserveIncidents(int seconds, Action? eachSecond = null, TimeSpan skipped = default)
    {
        var log = new StoredIncidents(Cluster.Store);
        ProblemList problems = new ProblemList()
            .Add(() => NodeProblems.Find(Cluster.Store, _why.Digest, new()))
            .Add(() => ServiceProblems.Find(_why.Digest))
            .Add(() => Cluster.Store.Read(view => VolumeProblems.Find(view, Cluster.Now)));
        var recorder = new IncidentRecorder(log, problems.FindAll, Cluster.Time, NullLogger.Instance);
        for (int second = 0; second < seconds; second++)
        {
            recorder.StepAsync(default).GetAwaiter().GetResult();
            Cluster.Time.Advance(second == seconds / 2 ? skipped : TimeSpan.Zero);
            Run(1);
            AssertCachedStatesAreCurrent();
            eachSecond?.Invoke();
        }
        return [.. log.All().Select(static stored => stored.Incident).Where(static incident => incident.EndedAt is null)];
    }

    /// <summary>Lists and incidents take the state of a service from a cache, while <c>why</c> computes it.</summary>
    protected void AssertCachedStatesAreCurrent()
    {
        var explainer = new ServiceExplainer(Digest.Snapshot());
        foreach (ServiceDigest cached in Digest.Services(static _ => true))
        {
            Assert.Equal((cached.Name, explainer.Digest(cached.Service).State), (cached.Name, cached.State));
        }
    }

    protected NodeLoss PreviewDrain(string node) =>
        _why.NodeLoss(new() { NodeId = node }, StackCluster.Call).GetAwaiter().GetResult().Nodes[0];

    /// <summary>Ends the tasks of a node, as a reboot does, and takes its copy away.</summary>
    /// <returns>What brings the copy back.</returns>
    protected Action RebootWithoutDisk(string node)
    {
        EndTasks(task => task.NodeId == node);
        return Disks.Unmount((node, Data));
    }

    protected void Erase(string node)
    {
        Disks.Data.Remove((node, Data));
        Disks.Identities.Remove((node, Data));
    }

    protected VolumeOperation Restore() =>
        Request(
            static (api, call) => api.Restore(new() { Volume = Data, Repository = Repository, Replace = true }, call));

    protected Snapshot BackUpCluster()
    {
        IStoreLists all = Cluster.Store.CaptureLists();
        return new()
        {
            Store = new()
            {
                Clusters = { all.List<Cluster>() },
                Nodes = { all.List<Node>() },
                Services = { all.List<Service>() },
                Tasks = { all.List<SwarmTask>() },
                Resources = { all.List<Resource>() },
            },
        };
    }

    /// <summary>
    /// Agents remove the tasks that the backup lacks, and report the end of those that it believes to be running.
    /// </summary>
    protected void RestoreCluster(Snapshot backup)
    {
        HashSet<string> running = [.. Writers.Select(static task => task.Id)];
        RestoreStore(backup);
        EndTasks(task => !running.Contains(task.Id));
    }

    protected void RestoreStore(Snapshot backup, params Node[] formerManagers)
    {
        Snapshot restored = backup.Clone();
        RestoredVolumes.Reset(restored.Store, isClone: false, formerManagers, Cluster.Now);
        Cluster.Store.Restore(Cluster.Store.Version + 1, restored);
        ChangeLeader();
    }

    /// <summary>Lets a node report all its volumes.</summary>
    protected void Report(string node) => Send(node, () => new()
    {
        IsTruncated = Disks.Data.Keys.Count(key => key.Node == node) > MaxReported,
        Volumes =
        {
            Disks.Data.Keys.Where(key => key.Node == node && key.Volume.Length > 0).Order().Take(MaxReported)
                .Select(key => Inspect(node, key.Volume)),
        },
    });

    protected void EndTasks(Func<SwarmTask, bool> ends) => Cluster.Write(tx =>
    {
        foreach (SwarmTask task in tx.List<SwarmTask>().Where(t => t.Observed() == TaskState.Running && ends(t)).ToList())
        {
            tx.Update(new SwarmTask(task) { Status = { State = TaskState.Failed } });
        }
    });

    private void StartDeployer()
    {
        _why = new(Cluster.Store, Cluster.Waiting, _fleet, Cluster.Time);
        Stacks = new(Cluster.Store, _fleet, _why, Cluster.Time, NullLogger.Instance)
        {
            PullImage = static (_, request, _, _) => Task.FromResult(request.Image == "missing" ? "not found" : null),
            SearchDirectories = (nodes, paths, _) => Task.FromResult(FindDirectories(nodes, paths)),
            RefreshVolumes = (nodes, _) =>
            {
                nodes.FindAll(node => AgentsCheck && !SilentNodes.Contains(node.Id)).ForEach(node => Report(node.Id));
                return Task.FromResult(nodes.FindAll(node => SilentNodes.Contains(node.Id)));
            },
        };
        Cluster.Start(Stacks.NewDeployer());
    }

    // The nodes report in turns, each about once a second.
    private void Tick()
    {
        _ticks++;
        string node = Nodes[_ticks / 3 % Nodes.Length];
        if (AgentsCheck && _ticks % 3 == 0
            && !Cluster.Store.Read(view => TaskFacts.IsUnreachable(view.Get<Node>(node))))
        {
            Report(node);
        }
        if (Writers.CountBy(static task => task.NodeId).Any(static onNode => onNode.Value > 1))
        {
            Assert.Fail($"a directory has two writers\n{Cluster.Describe()}");
        }
        AssertCachedStatesAreCurrent();
    }

    private bool MayEnter(SwarmTask task, TaskState next)
    {
        IReadOnlyList<string> volumes = LocalVolumes.MountedBy(task);
        if (AgentsCheck && volumes.Count > 0 && Send(task.NodeId, Describe).Length > 0)
        {
            return false;
        }
        foreach (string volume in volumes)
        {
            Disks.Data.TryAdd((task.NodeId, volume), 0);
        }
        return true;

        VolumeReport Describe() => new()
        {
            TaskId = task.Id,
            IsStarting = next == TaskState.Running,
            Volumes = { volumes.Select(volume => Inspect(task.NodeId, volume)) },
        };
    }

    // Returns the reason to wait.
    private string Send(string node, Func<VolumeReport> inspect)
    {
        using var call = Call.From(node);
        VolumeInstructions instructions = Volumes.Report(inspect(), call).GetAwaiter().GetResult();
        foreach (VolumeMark mark in instructions.Marks)
        {
            Disks.Identities[(node, mark.Volume)] = mark.Identity;
        }
        return (instructions.Marks.Count == 0 ? instructions : Volumes.Report(inspect(), call).GetAwaiter().GetResult()).WaitReason;
    }
}

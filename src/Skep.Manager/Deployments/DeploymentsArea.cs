using Skep.Manager.Autoscaling;
using Skep.Manager.Catalog;
using Skep.Manager.Rollouts;
using Skep.Manager.Routing.Routers;
using Skep.Manager.StackBackups;
using Skep.Manager.Stacks;
using Skep.Manager.Why;
using Skep.Store;

namespace Skep.Manager;

/// <summary>Changes services by their observed health: deployments of stacks, revisions, canaries and autoscaling.</summary>
public sealed class DeploymentsArea
{
    internal DeploymentsArea(
        ManagerContext manager,
        TasksArea tasks,
        NodesArea nodes,
        StorageArea storage,
        TrafficArea traffic,
        WhyExplainer why,
        StreamsFacts streams)
    {
        (ClusterStore store, TimeProvider time) = (manager.Store, manager.Time);
        RouterHub routers = traffic.Routers;

        Stacks = manager.AddService(new StacksService(store, tasks.Fleet, why, time, manager.Logger<StacksService>())
        {
            PullImage = storage.NodeVolumes.PullAsync,
            SearchDirectories = storage.NodeVolumes.FindDirectoriesAsync,
            RefreshVolumes = storage.NodeVolumes.RefreshAsync,
        });
        manager.AddLeaderLoops(
            new DeployerLoop(store, Stacks.NewDeployer(), time, manager.Logger<DeployerLoop>()),
            new StopSequencerLoop(store, Stacks.NewSequencer(), time, manager.Logger<StopSequencerLoop>()),
            new StackSweeperLoop(store, Stacks.NewSweeper(), time, manager.Logger<StackSweeperLoop>()));
        manager.Problems.Add(() => DeploymentProblems.Find(store, why.Digest));
        why.TroubledStacks = () => StoredDeployments.Troubled(store);

        var backups = new BackupParts(store, Stacks, why.Digest, storage.Operator, storage.OpenSession, new(storage.Images), time);
        storage.Operator.RunForStack = manager.AddService(new StackBackupsService(backups)).RunAsync;
        manager.AddService(new RepositoriesService(store, storage.OpenSession));

        manager.AddService(new CatalogService(store, time));

        var canaries = new CanarySupervisor(store, routers.TrafficOfService, time, manager.Logger<CanarySupervisor>());
        manager.AddService(new RolloutsService(store, why, time));
        manager.AddLeaderLoops(new RevisionKeeperLoop(store, why.Digest, time, manager.Logger<RevisionKeeperLoop>()));
        manager.AddLeaderStep<CanarySupervisor>(CanarySupervisor.Interval, () => canaries.StepAsync);
        manager.AddLeaderStep<RouteOutageRecorder>(RouteOutageRecorder.Interval, () => NewOutageRecorder().StepAsync);

        nodes.UsageKeeper.RequestsOf = serviceId => routers.TrafficOfService(serviceId) is { IsComplete: true } traffic
            ? (traffic.PerSecond, traffic.PerSecond * traffic.ErrorRatio)
            : null;
        var load = new LoadMeter(CoresOf, routers.TrafficOfService, streams.LagOf);
        var autoscaler = new Autoscaler(store, load, time, manager.Logger<Autoscaler>());
        manager.AddLeaderStep<Autoscaler>(Autoscaler.Interval, autoscaler.Begin);
        why.ScalingNotes = autoscaler.NotesOf;

        RouteOutageRecorder NewOutageRecorder() =>
            new(store, traffic.Routes.UnreachablePorts, routers.TrafficOfService, time, manager.Logger<RouteOutageRecorder>());

        double CoresOf(SwarmTask task) => nodes.UsageKeeper.Kept?.Latest.Of(task).Cpu ?? double.NaN;
    }

    /// <summary>Plans, deploys and removes stacks.</summary>
    public StacksService Stacks { get; }
}

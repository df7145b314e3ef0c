using Skep.Api;
using Skep.Identity.Keys;
using Skep.Manager.Certificates;
using Skep.Manager.Connections;
using Skep.Manager.Dispatch;
using Skep.Manager.Health;
using Skep.Manager.Logs;
using Skep.Manager.Metering;
using Skep.Manager.Registries;
using Skep.Store;

namespace Skep.Manager;

/// <summary>The managers' side of the agents: certificates, sessions, reports, logs and connections to tasks.</summary>
public sealed class NodesArea
{
    internal NodesArea(ManagerContext manager, NodeKeyFile keys, ManagerTransport transport, string usageFile)
    {
        (ClusterStore store, TimeProvider time) = (manager.Store, manager.Time);

        Signer = new(store, time, manager.Logger<CertificateSigner>());
        manager.AddService(new CertificateAuthorityService(store, () => manager.Identity.Current.Root));
        manager.AddService(new ExpiredCertificateService(store, time, manager.Logger<ExpiredCertificateService>()));
        manager.AddLeaderLoops(Signer, new NetworkKeyRotation(store, time, manager.Logger<NetworkKeyRotation>()));
        manager.AddLeaderStep<RootRotator>(
            RootRotator.StepInterval, () => new RootRotator(store, time, manager.Logger<RootRotator>()).StepAsync);
        manager.Problems.Add(() => RootRotations.FindProblems(store.CaptureLists()));
        manager.AddLoops(
            new ManagerLock(store, manager.Members.TryCatchUpAsync, keys, time, manager.Logger<ManagerLock>()),
            new RemovedNodeStreams(store, transport.Streams, time, manager.Logger<RemovedNodeStreams>()));

        Dispatcher = new(store, manager.Identity.Current.NodeId, time, new Random(), manager.Logger<NodeDispatcher>());
        Sessions = manager.AddService(new DispatcherService(Dispatcher, transport.AddressSeenBy) { Guard = transport.Sessions });
        manager.AddService(new RegistryLoginsService(store, time));
        manager.AddLeaderLoops(Dispatcher);
        manager.AddLoops(Dispatcher.Feeds);
        manager.Problems.Add(() => ClonedNodes.FindProblems(store.CaptureLists(), time.GetUtcNow()));

        Health = manager.AddService(new NodeHealthService(store, time));
        manager.OnElected(Health.Clear);
        manager.Problems
            .Add(() => MachineProblems.OfDisks(Health.DiskFindings(CheckLine.FullDisk), Health.DiskFindings(CheckLine.TaskLogs)))
            .Add(() => MachineProblems.OfNetworks(Health.NetworkFindings()))
            .Add(() => MachineProblems.OfSilentNodes(store.CaptureLists().List<Docker.Swarmkit.V1.Node>()));

        LogHub = new(store, time, manager.Logger<LogHub>());
        LogBroker = manager.AddService(new LogBrokerService(LogHub));
        manager.AddService(new LogsService(LogHub));
        manager.AddLeaderLoops(LogHub);

        Broker = new(store, time, manager.Logger<ConnectionBroker>());
        Connections = manager.AddService(new TaskConnectionsService(Broker, transport.BytesOf, time));
        manager.AddLeaderLoops(Broker, new RunReaperLoop(store, time, manager.Logger<RunReaperLoop>()));
        manager.AddService(new TaskLogsService(store, Broker, LogHub, time));
        manager.AddLeaderLoops(new LogNodeRecorderLoop(store, time, manager.Logger<LogNodeRecorderLoop>()));

        UsageKeeper = new(store, time, manager.Logger<UsageKeeper>());
        Usage = manager.AddService(new UsageService(store, () => UsageKeeper.Kept));
        manager.AddLeaderLoops(UsageKeeper);
        manager.AddLoops(new UsageFile(usageFile, UsageKeeper.Shared, time, manager.Logger<UsageFile>()));
        manager.AddLoops(new UsageFollower(UsageKeeper.Shared, manager.Members, manager.Identity, time, manager.Logger<UsageFollower>()));
    }

    /// <summary>Knows which nodes are alive.</summary>
    public NodeDispatcher Dispatcher { get; }

    /// <summary>The API for agents.</summary>
    public DispatcherService Sessions { get; }

    /// <summary>Receives the problems of the nodes' machines.</summary>
    public NodeHealthService Health { get; }

    /// <summary>Receives logs from agents.</summary>
    public LogBrokerService LogBroker { get; }

    /// <summary>Both ends of connections to tasks.</summary>
    public TaskConnectionsService Connections { get; }

    /// <summary>Receives and reports the resource usage of tasks and machines.</summary>
    public UsageService Usage { get; }

    internal CertificateSigner Signer { get; }

    internal LogHub LogHub { get; }

    internal ConnectionBroker Broker { get; }

    internal UsageKeeper UsageKeeper { get; }
}

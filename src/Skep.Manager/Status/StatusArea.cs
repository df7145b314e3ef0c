using Docker.Swarmkit.V1;
using Skep.Manager.Alerts;
using Skep.Manager.Connections;
using Skep.Manager.Diagnosis;
using Skep.Manager.History;
using Skep.Manager.Incidents;
using Skep.Manager.Listing;
using Skep.Manager.Why;
using Skep.Store;

namespace Skep.Manager;

/// <summary>Says what state the cluster is in, and why: the status, lists, history, incidents and alerts.</summary>
public sealed class StatusArea
{
    internal StatusArea(
        ManagerContext manager,
        TasksArea tasks,
        NodesArea nodes,
        QuorumArea quorum,
        StorageArea storage,
        TrafficArea traffic,
        ManagerHostParts host)
    {
        (ClusterStore store, TimeProvider time) = (manager.Store, manager.Time);

        var paths = new PathTester(new NodeRequests(nodes.Broker, time).SendAsync);
        Why = manager.AddService(new WhyExplainer(store, tasks.Waiting, tasks.Fleet, time)
        {
            Outputs = new(nodes.LogHub, time),
            Health = nodes.Health,
            Routes = traffic.Routes,
            Images = storage.Images,
            Paths = paths,
            Problems = manager.Problems,
            IsDiskFull = () => manager.Members.IsDiskFull,
        });
        manager.AddService(new PlansService(store, tasks.Fleet, time));
        manager.AddService(new DiagnosticsService(manager, nodes.Broker, host.Diagnose));
        manager.AddLeaderLoops(new FailureRecorderLoop(store, time, manager.Logger<FailureRecorderLoop>()));
        manager.Problems
            .Add(() => NodeProblems.Find(store, Why.Digest, quorum.Managers.Describe()))
            .Add(() => ServiceProblems.Find(Why.Digest))
            .Add(() => UserChangeProblems.Find(store.CaptureLists(), time.GetUtcNow()))
            .Add(() => StreamsProblems.Find(host.Streams, store.CaptureLists().List<Node>()));

        var sampler = new PathSampler(store, paths.SampleAsync, new Random());
        manager.AddLeaderStep<PathSampler>(PathSampler.Interval, sampler.Begin);
        manager.Problems.Add(sampler.FindProblems);

        var history = new ChangeHistory(store, time, manager.Logger<ChangeHistory>());
        Lists = manager.AddService(new ListsService(store, Why.Digest, nodes.Health, history) { Usage = nodes.Usage });
        manager.AddLoops(history);
        manager.OnElected(() => history.NoteElection(manager.Identity.Current.NodeId, manager.Members.View.Voters.Count()));

        var poster = new AlertPoster(() => manager.Identity.Current.ClusterId, host.ConsoleUrl, time);
        var alerts = new AlertParts(
            store, manager.Problems.FindAll, quorum.FindQuorumProblems, host.IncidentFile, poster, time, manager.Logger<AlertParts>());
        Alerts = manager.AddService(alerts.Service);
        manager.AddLoops(alerts.Loops);
        manager.AddLeaderLoops(alerts.LeaderLoops);
        manager.Problems.Add(Alerts.FindProblems);
    }

    /// <summary>Lists objects and their history in pages.</summary>
    public ListsService Lists { get; }

    /// <summary>Lists incidents, and manages the receivers of alerts.</summary>
    public AlertsService Alerts { get; }

    internal WhyExplainer Why { get; }
}

using Skep.Streams.Access;
using Skep.V1;

namespace Skep.Streams.Tests.Cluster;

/// <summary>Brokers get all records and credentials, so a join token must not be enough to become one.</summary>
[Slow]
public sealed class While_access_is_closed
{
    [Fact]
    public void A_new_broker_gets_nothing_until_an_administrator_allows_its_node() => WithClosedAccess(static cluster =>
    {
        var worker = new SimulatedBroker(cluster, 2);

        worker.Start();
        cluster.Scheduler.Run(30);

        Assert.Equal([1], cluster.Managers.Metadata.Brokers.Keys);
        Assert.Empty(worker.Broker!.Metadata.Access.Acls);
        StreamsFinding finding = Assert.Single(StatusOf(cluster).Findings);
        Assert.Equal("refused_broker", finding.Kind);
        Assert.EndsWith("swarmctl node update broker 2 --label-add skep.streams.allowed=true", finding.Text, StringComparison.Ordinal);

        cluster.Managers.Allowed.Add(worker.Machine);
        cluster.Until("it serves", () => cluster.Managers.Metadata.IsAlive(2) && StatusOf(cluster).IsHealthy);
    });

    [Fact]
    public void The_directory_of_a_stopped_broker_is_no_substitute_for_consent() => WithClosedAccess(static cluster =>
    {
        cluster[1].Kill();
        cluster.Until("it is fenced", () => !cluster.Managers.Metadata.IsAlive(1));

        new SimulatedBroker(cluster, 2) { Disk = cluster[1].Disk }.Start();
        cluster.Scheduler.Run(10);

        Assert.Equal(cluster[1].Machine, Assert.Single(cluster.Managers.Metadata.Brokers.Values).NodeId);
    });

    [Fact]
    public void A_registered_broker_restarts_without_consent() => WithClosedAccess(static cluster =>
    {
        cluster[1].Kill();
        cluster.Until("it is fenced", () => !cluster.Managers.Metadata.IsAlive(1));

        cluster[1].Start();

        cluster.Until("it serves", () => cluster.Managers.Metadata.IsAlive(1));
    });

    [Fact]
    public void A_refused_node_leaves_the_status_when_it_stops_trying() => WithClosedAccess(static cluster =>
    {
        var worker = new SimulatedBroker(cluster, 2);
        worker.Start();
        cluster.Until("it is refused", () => StatusOf(cluster).Findings.Any(static f => f.Kind == "refused_broker"));

        worker.Kill();

        cluster.Until("the status is healthy", () => StatusOf(cluster).IsHealthy, seconds: 15);
    });

    private static StreamsStatus StatusOf(SimulatedCluster cluster) => cluster.Managers.Leader.Service.Findings().OfCluster();

    private static void WithClosedAccess(Action<SimulatedCluster> test) => SimulatedCluster.Run(seed: 1, brokers: 1, cluster =>
    {
        var acl = new StreamsRight
        {
            Resource = (int)StreamsResource.Topic,
            Name = "public",
            User = Acl.All,
            Host = Acl.All,
            Operation = (int)StreamsOperation.Read,
        };
        cluster.Managers.Propose(new StreamsCommand { Rights = new() { Add = { acl }, Close = true } });
        cluster.Until("access is closed", () => cluster.Managers.Metadata.Access.IsClosed);
        test(cluster);
    });
}

using Skep.Manager.Encryption;
using Skep.Manager.Endpoints;
using Skep.Manager.Routing.Certificates;
using Skep.Manager.Routing.Claims;
using Skep.Manager.Routing.Explanations;
using Skep.Manager.Routing.Routers;
using Skep.Store;

namespace Skep.Manager;

/// <summary>Tells nodes and HTTP routers how to reach tasks, and keeps the certificates of routes.</summary>
public sealed class TrafficArea
{
    internal TrafficArea(ManagerContext manager, NodesArea nodes)
    {
        (ClusterStore store, TimeProvider time) = (manager.Store, manager.Time);

        EndpointTable = new(store, time, manager.Logger<EndpointHub>());
        manager.AddService(new EndpointsService(EndpointTable, time));
        manager.AddLeaderLoops(EndpointTable);
        nodes.Health.LaggingNodes = () => EndpointTable.LaggingNodes;

        Encryption = manager.AddService(new EncryptionService(store, nodes.Health, time, manager.Logger<EncryptionService>()));
        manager.AddLeaderStep<EncryptionService>(EncryptionService.StepInterval, () => Encryption.StepAsync);
        manager.Problems.Add(Encryption.FindProblems);

        var sites = new SiteSource(SiteCertificateView.ForRouters, SiteCertificateView.Challenges, SiteCertificateView.MayChange);
        Routers = new(store, manager.Members.TryCatchUpAsync, sites, time, manager.Logger<RouterHub>());
        manager.AddService(new RoutersService(Routers));
        Routes = manager.AddService(new HttpRoutesService(store, time, manager.Logger<HttpRoutesService>())
        {
            Connected = () => Routers.Connected,
            TrafficOf = Routers.TrafficOf,
            CollectAsync = Routers.CollectAsync,
            Certificates = SiteCertificateView.Statuses,
        });
        manager.AddLeaderLoops(
            Routers,
            new ClaimKeeperLoop(store, time, manager.Logger<ClaimKeeperLoop>()),
            new RouteMonitorLoop(store, Routes.Monitor, time, manager.Logger<RouteMonitorLoop>()));
        manager.Problems.Add(Routes.FindProblems);

        var orders = new OrderContext(store, time, manager.Logger<CertificateKeeperLoop>())
        {
            HasRouter = () => Routers.Connected.Any(static router => router.Latest.HttpAddress.Length > 0),
            UntilAppliedAsync = Routers.UntilAppliedAsync,
        };
        Certificates = manager.AddService(new SiteCertificatesService(store, orders.Counts, time));
        manager.AddLeaderLoops(new CertificateKeeperLoop(new(orders), orders));
    }

    /// <summary>Keeps the endpoint table.</summary>
    public EndpointHub EndpointTable { get; }

    /// <summary>Turns the encryption of traffic between nodes on and off.</summary>
    public EncryptionService Encryption { get; }

    /// <summary>Knows the HTTP routers and their traffic.</summary>
    public RouterHub Routers { get; }

    /// <summary>Lists and explains HTTP routes, and keeps their settings.</summary>
    public HttpRoutesService Routes { get; }

    /// <summary>Renews the certificates of routes, and shows the private CA.</summary>
    public SiteCertificatesService Certificates { get; }
}

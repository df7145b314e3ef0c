using System.Globalization;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Specs.Labels;
using Skep.Specs.Routes;
using Skep.Specs.Validation;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Routing.Claims;

/// <summary>
/// Warns about the routes and ports that will not work with this cluster's routers. It runs when all services of a plan are
/// admitted, because one may define a middleware for another. Pure.
/// </summary>
internal sealed class RouteReview(IStoreView view)
{
    private const int MaxWarnings = 5;

    private readonly Node[] _routers = [.. view.List<Node>().Where(RouterLabel.IsRouter)];
    private RouteIndex? _index;

    public static bool Concerns(ServiceSpec spec) => ServiceRoutes.MayHave(spec) || spec.Endpoint?.Ports.Count > 0;

    public IEnumerable<SpecProblem> Review(Service service)
    {
        if (_routers.Length > 0)
        {
            return OfRoutes(service).Concat(OfPorts(service)).Take(MaxWarnings);
        }

        // Without a router of Skep's, Traefik's labels are meant for the user's own Traefik.
        const string NoRouter = "its routes will not be served until swarmd runs on a node with --router-http and --router-https";
        return SkepLabels.Requested(service.Spec)[SkepLabels.Route] is null
            ? []
            : [new() { Field = $"annotations.labels.{SkepLabels.Route.Name}", Message = NoRouter }];
    }

    private static bool ListensOn(Node router, uint port) => router.Description.Engine.Labels[RouterLabel.OfNode].Split(',')
        .Any(address => address[(address.LastIndexOf(':') + 1)..] == port.ToString(CultureInfo.InvariantCulture));

    private IEnumerable<SpecProblem> OfRoutes(Service service)
    {
        if (!ServiceRoutes.MayHave(service.Spec))
        {
            return [];
        }
        _index ??= new(view);
        ServiceRoutes routes = _index.RoutesOf(service.Id);

        // The image's port is known only once a task has started.
        return routes.Problems.Concat(
            routes.Routes.Where(static d => !d.NeedsImagePort || d.Route.Port > 0).Select(static declared => declared.Route.Problem))
            .Where(static problem => problem.Length > 0).Distinct().Select(RouteWarnings.NotServed);
    }

    private IEnumerable<SpecProblem> OfPorts(Service service) =>
        from port in service.Spec.Endpoint?.Ports ?? []
        where port.Protocol == PortConfig.Types.Protocol.Tcp
        let router = Array.Find(_routers, router => ListensOn(router, port.PublishedPort))
        where router is not null
        select new SpecProblem
        {
            Field = "endpoint.ports",
            Message = $"port {port.PublishedPort} will not reach the service on {NodeNames.Of(router)}, where Skep's HTTP router "
                + "listens on it: give the service a route with the label skep.route, or publish another port",
        };
}

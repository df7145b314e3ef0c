using Docker.Swarmkit.V1;
using Skep.Manager.Routing.Claims;
using Skep.Specs.Routes;
using Skep.V1;
using Kind = Skep.V1.Reason.Types.Kind;

namespace Skep.Manager.Routing.Explanations;

/// <summary>The problems of routes that <c>why</c>, <c>cluster status</c> and the log name. Pure.</summary>
internal static class RouteFindings
{
    private const int MaxReasons = 8;

    /// <summary>The problems of one service. They name no other service, because the caller may not see it.</summary>
    public static IEnumerable<Reason> OfService(RouteFacts facts, Service service)
    {
        if (!facts.Index.Services.ContainsKey(service.Id))
        {
            return [];
        }
        ServiceRoutes declared = facts.ReportedRoutesOf(service);
        HttpRoute[] routes = [.. declared.Routes.Select(static r => r.Route)];
        IEnumerable<string?> problems = Unserved(facts, service, declared, static _ => false).Distinct()
            .Append(routes.Length > 0 && facts.WhyNoRouter is { } why ? $"its routes are not served: {why}" : null)
            .Append(routes.Length > 0 && facts.WhyRoutersAreOut is { } outage ? $"its routes {outage}" : null)
            .Concat(facts.WhyNoRouter is null ? PortsOf(declared).Select(port => facts.WhyUnreachable(service, port)) : []);
        IEnumerable<string?> certificates =
            facts.Routers.Count == 0 ? [] : routes.Select(r => facts.ProblemOf(facts.CertificateOf(service, r)));
        return ReasonsOf(Kind.Route, problems).Concat(ReasonsOf(Kind.SiteCertificate, certificates));
    }

    /// <summary>Why routers do not serve routes of a service, whatever its tasks. The texts may name other services.</summary>
    public static IEnumerable<string> UnservedOf(RouteFacts facts, Service service) =>
        Unserved(facts, service, facts.ReportedRoutesOf(service), static _ => true).Distinct();

    /// <summary>The ports on which all running tasks fail. No tasks are listed while routers report no failure.</summary>
    public static IEnumerable<string> OutagesOf(RouteFacts facts, Service service) => PortsOf(facts.ReportedRoutesOf(service))
        .Where(port => facts.HasFailingTasks && facts.FailsAtARouter(service, port))
        .Select(port => facts.WhyUnreachable(service, port)).OfType<string>().Distinct();

    /// <summary>The certificates in use that have a problem, by host.</summary>
    public static IEnumerable<SiteCertificateStatus> TroubledCertificates(RouteFacts facts) => facts.Certificates.Values
        .Where(c => facts.ProblemOf(c) is not null && (facts.Routers.Count > 0 || c.Host == facts.Index.Settings.ConsoleHost))
        .OrderBy(static c => c.Host, StringComparer.Ordinal);

    /// <summary>The first port of each service on which routers reach no task.</summary>
    public static IEnumerable<(string ServiceId, uint Port)> UnreachablePorts(RouteFacts facts) =>
        from service in facts.Services
        from port in PortsOf(facts.ReportedRoutesOf(service)).Where(port => facts.IsFailing(service, port)).Take(1)
        select (service.Id, port);

    /// <summary>One text for each route that routers do not serve, whatever its tasks.</summary>
    public static IEnumerable<(Service Service, string Problem)> Unserved(RouteFacts facts) =>
        from service in facts.Services
        from problem in Unserved(facts, service, facts.ReportedRoutesOf(service), static _ => true, facts.WhyNoRouter)
        select (service, problem);

    private static IEnumerable<string> Unserved(
        RouteFacts facts, Service service, ServiceRoutes declared, Func<Service, bool> isVisible, string? whyNoRouter = null) =>
        declared.Problems.Concat(
            from route in declared.Routes.Select(static r => r.Route)
            let why = facts.WhyNotServed(service, route, isVisible) ?? whyNoRouter
            where why is not null
            select $"route {Claim.Of(route)} is not served: {why}");

    private static IEnumerable<uint> PortsOf(ServiceRoutes declared) =>
        declared.Routes.Select(static r => r.Route.Port).Where(static port => port > 0).Distinct();

    private static IEnumerable<Reason> ReasonsOf(Kind kind, IEnumerable<string?> problems) =>
        problems.OfType<string>().Distinct().Take(MaxReasons).Select(text => new Reason { Kind = kind, Summary = text });
}

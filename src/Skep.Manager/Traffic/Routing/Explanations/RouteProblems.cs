using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Problems;
using Skep.V1;

namespace Skep.Manager.Routing.Explanations;

/// <summary>The problems of routers, then those of routes, then those of certificates. Pure.</summary>
internal static class RouteProblems
{
    // Longer than a router needs to find a new leader, and than claims need to settle.
    private static readonly TimeSpan Delay = TimeSpan.FromSeconds(30);

    // The first order of a new host often fails until its DNS record has spread.
    private static readonly TimeSpan CertificateDelay = TimeSpan.FromMinutes(5);

    public static IEnumerable<Problem> Find(RouteFacts facts) => OfRouters(facts)
        .Concat(facts.Services.SelectMany(service => OfRoutes(facts, service)))
        .Concat(RouteFindings.TroubledCertificates(facts).Select(certificate => OfCertificate(certificate, facts.ProblemOf(certificate)!)));

    /// <param name="detail">It may quote the authority.</param>
    public static Problem OfCertificate(SiteCertificateStatus certificate, string detail)
    {
        string what = certificate.Problem.Length > 0 ? "No new certificate can be obtained" : "The certificate must be replaced";
        string expiry = certificate.NotAfter is { } end ? $"; the present one is valid until {end.ToDateTimeOffset():u}" : "";
        string host = certificate.Host;
        var text = new ProblemText(host, what + expiry, $"See swarmctl route why {host}", $"routes/{Uri.EscapeDataString(host)}");
        return new(ProblemKinds.Certificate, host, ProblemSeverity.Warning, CertificateDelay, () => text with { Detail = detail });
    }

    private static IEnumerable<Problem> OfRouters(RouteFacts facts)
    {
        bool hasRoutes = facts.Services.Any(service => facts.ReportedRoutesOf(service).Routes.Count > 0);
        if (facts.Routers.Count == 0 && hasRoutes)
        {
            var text = new ProblemText("(none)", "Routes are not served", facts.WhyNoRouter!, "routes");
            string detail = $"routes are not served: {facts.WhyNoRouter}";
            yield return new(ProblemKinds.Router, "", ProblemSeverity.Critical, Delay, () => text with { Detail = detail });
        }
        bool isOutage = hasRoutes && !facts.Routers.Any(static router => router.IsServing);
        string outage = facts.WhyNoRouter is not null || facts.AreAllRoutersDown
            ? "No router serves the routes"
            : "No router is connected, so routes may not be served";
        foreach (RouterFacts router in facts.Routers.Where(static router => router.Problem is not null))
        {
            // The incident of a lost node covers its router, as long as another one serves.
            TimeSpan? delay = LostTasks.IsDown(router.Node) && !isOutage ? null : Delay;
            string summary = isOutage ? outage : "The router has a problem";
            string fix =
                router.Report is null ? router.Problem! : $"See its details in swarmctl cluster status, and the log of {router.Name}";
            var text = new ProblemText(router.Name, summary, fix, "routes") { Detail = $"router {router.Name}: {router.Problem}" };
            yield return new(ProblemKinds.Router, router.Node.Id, Problem.CriticalIf(isOutage), delay, () => text) { IsReported = true };
        }
    }

    // The service has the incident if its tasks cannot be reached.
    private static IEnumerable<Problem> OfRoutes(RouteFacts facts, Service service)
    {
        string name = service.Spec.Annotations.Name;
        IEnumerable<Problem> unserved = RouteFindings.UnservedOf(facts, service).Select(detail => Describe(detail, Delay));
        return unserved.Concat(RouteFindings.OutagesOf(facts, service).Select(detail => Describe(detail, null)));

        Problem Describe(string detail, TimeSpan? delay) => new(ProblemKinds.Route, service.Id, ProblemSeverity.Critical, delay, () =>
            new(name, "A route is not served", $"See swarmctl service why {name}", $"services/{service.Id}")
            {
                Detail = $"service {name}: {detail}",
            });
    }
}

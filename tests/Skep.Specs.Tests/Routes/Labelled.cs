using Docker.Swarmkit.V1;
using Skep.Specs.Routes;
using Skep.V1;

namespace Skep.Specs.Tests.Routes;

/// <summary>Reads labels in a short form: <c>r.</c>, <c>s.</c> and <c>m.</c> stand for routers, services and middlewares.</summary>
internal static class Labelled
{
    public const string Port = "s.web.loadbalancer.server.port=80", Rule = "r.web.rule=Host(`a.com`)";
    public const string Ann = "ann:$apr1$H6uskkkW$IgXLP6ewTrSuBkTrqE8wj/";

    public static ServiceSpec Spec(params IEnumerable<string> labels)
    {
        var spec = new ServiceSpec
        {
            Annotations = new() { Name = "web" },
            Task = new() { Container = new() { Image = "a" } },
            Replicated = new() { Replicas = 1 },
        };
        foreach (string[] pair in labels.Prepend("traefik.enable=true").Select(static label => label.Split('=', 2)))
        {
            string key = pair[0].Split('.', 2) switch
            {
                ["r", var rest] => $"traefik.http.routers.{rest}",
                ["s", var rest] => $"traefik.http.services.{rest}",
                ["m", var rest] => $"traefik.http.middlewares.{rest}",
                _ => pair[0],
            };
            spec.Annotations.Labels[key] = pair[1];
        }
        return spec;
    }

    public static ServiceRoutes Read(params IEnumerable<string> labels) => ServiceRoutes.Requested(Spec(labels), [], static _ => null);

    public static HttpRoute Only(params IEnumerable<string> labels) => Assert.Single(Read(labels).Routes).Route;

    /// <summary>The routes as <c>HOST/PATH</c>, with <c>$</c> after an exact path and <c>!</c> after one that is not served.</summary>
    public static string Sites(this ServiceRoutes routes) => string.Join(' ', routes.Routes.Select(static r => r.Route).Select(static r =>
        $"{r.Host}{r.Path}{(r.PathMatch == HttpRoute.Types.PathMatch.Exact ? "$" : "")}{(r.Problem == "" ? "" : "!")}"));

    public static string Schemes(this HttpRoute route) => $"{(route.Http ? "http" : "")} {(route.Https ? "https" : "")}".Trim();
}

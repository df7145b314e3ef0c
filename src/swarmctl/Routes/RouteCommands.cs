using System.CommandLine;
using Skep.Specs.Routes;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Output;
using static Swarmctl.Routes.RouteCalls;

namespace Swarmctl.Routes;

/// <summary><c>swarmctl route …</c></summary>
internal static class RouteCommands
{
    private static readonly Argument<string[]> Host = CommandFactory.Words("HOST");

    public static Command All() => CommandFactory.Group(
        "route", "HTTP routes and their certificates",
        CommandFactory.Make("ca", "Print the certificate of the CA that signs for private host names", PrintCaAsync),
        CommandFactory.Make("logs", "Show the latest requests for a host, up to 100 from each router", LogsAsync, Host),
        CommandFactory.Make("ls", "List routes, with their certificates and their traffic in the last minute", ListAsync),
        MiddlewareCommands.All(),
        CommandFactory.Make("renew", "Order a host's ACME certificate again, without waiting for its renewal time", RenewAsync, Host),
        CommandFactory.Make("why", "Explain how the requests for a host or URL are served, or why they are not", WhyAsync, Host));

    private static async Task PrintCaAsync(Session s, CancellationToken ct)
    {
        PrivateCa ca = await ResponseAsync(Certificates(s).GetPrivateCaAsync(new(), cancellationToken: ct));
        s.Output.WriteLine(s.Json ? JsonText.Of(ca) : ca.Certificate.TrimEnd());
    }

    private static async Task ListAsync(Session s, CancellationToken ct)
    {
        ListRoutesResponse list = await ResponseAsync(RouteCalls.Routes(s).ListAsync(new(), cancellationToken: ct));
        if (s.Json)
        {
            s.WriteJson(list.Routes);
            return;
        }
        s.Output.Write(RouteText.Table(list.Routes, s.Now));
        if (list is { Routers: 0, Routes.Count: > 0 })
        {
            s.Errors.WriteLine("Warning: no router is connected, so no route is served; see swarmctl route why HOST");
        }
    }

    private static async Task LogsAsync(Session s, CancellationToken ct)
    {
        string host = HostOf(s) is { Length: > 0 } name ? name : "*";
        RouteLogsResponse logs = await ResponseAsync(RouteCalls.Routes(s).LogsAsync(new() { Host = host }, cancellationToken: ct));
        if (logs.SilentRouters.Count > 0)
        {
            s.Around.Warn(
                $"the requests of these routers are missing, as they did not respond: {OneLine.Of(string.Join(", ", logs.SilentRouters))}");
        }
        if (s.Json)
        {
            s.WriteJson(logs.Requests);
            return;
        }
        s.Output.Write(RouteText.Table(logs.Requests));
    }

    private static async Task RenewAsync(Session s, CancellationToken ct)
    {
        SiteCertificateStatus status = await ResponseAsync(Certificates(s).RenewAsync(new() { Host = HostOf(s) }, cancellationToken: ct));
        if (s.Json)
        {
            s.WriteJson(status);
            return;
        }
        s.Output.Write(RouteText.Details(status, s.Now));
    }

    private static async Task WhyAsync(Session s, CancellationToken ct)
    {
        ExplainRouteResponse host =
            await ResponseAsync(RouteCalls.Routes(s).ExplainAsync(new() { Host = HostOf(s) }, cancellationToken: ct));
        s.ExitCode = host.Healthy ? 0 : CommandFactory.FailureExitCode;
        if (s.Json)
        {
            s.WriteJson(host);
            return;
        }
        RouteText.WriteExplanation(s.Output, host, s.Now);
    }

    // Uri does not accept wildcards. A lone * is how `route ls` shows the routes without a host.
    private static string HostOf(Session s)
    {
        string given = CommandFactory.Given(s.Flags, Host, 1, 1, "HOST")[0];
        string host = (given.Split('/') is [[.., ':'], "", var authority, ..] ? authority : given).Split(['/', '?', '#'])[0]
            .Split('@')[^1].Split(':')[0];
        return host == "*" ? "" : HostNames.Normalize(host)
            ?? throw new UserException($"invalid host \"{OneLine.Of(host)}\": expected a DNS name or a URL, such as shop.example.com");
    }
}

using System.Globalization;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.V1;
using Swarmctl.Output;
using Source = Skep.V1.SiteCertificateStatus.Types.Source;

namespace Swarmctl.Routes;

/// <summary>
/// Routes, routers and their settings as text. Labels, nodes and authorities wrote much of it, so every cell is one line.
/// </summary>
internal static class RouteText
{
    public static TabText Table(IEnumerable<RouteRow> rows, DateTimeOffset now)
    {
        TabText table = TabText.ForList()
            .Header("Route", "Service", "Port", "Tasks", "Certificate", "Requests/s", "Errors/s", "P99", "Problem");
        foreach (RouteRow row in rows)
        {
            (HttpRoute route, RouteTraffic traffic) = (row.Route ?? new(), row.Traffic ?? new());
            table.Line(Cells(
                (route.Host.Length > 0 ? route.Host : "*") + (route.Path == "/" ? "" : route.Path),
                row.ServiceName,
                $"{route.Port}",
                $"{row.ServingTasks}",
                Certificate(row.Certificate, now),
                Number(traffic.RequestsPerSecond),
                Number(traffic.ErrorsPerSecond),
                traffic.P99Seconds switch { <= 0 => "-", < 1 and var p => $"{Number(p * 1000)} ms", var p => $"{Number(p)} s" },
                row.Problem));
        }
        return table;
    }

    public static TabText Table(IEnumerable<LoggedRequest> requests)
    {
        TabText table = TabText.ForList().Header("Time", "Client", "Status", "Duration", "Router", "Task", "Request");
        foreach (LoggedRequest request in requests)
        {
            table.Line(Cells(
                request.Time.ToDateTime().ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture),
                request.Client,
                $"{request.Status}",
                $"{Number(request.Seconds * 1000)} ms",
                request.Router,
                request.Task.Length > 0 ? request.Task : "-",
                $"{request.Method} {request.Host}{request.Target}"));
        }
        return table;
    }

    public static void WriteExplanation(TextWriter output, ExplainRouteResponse host, DateTimeOffset now)
    {
        output.WriteLine(OneLine.Of(host.Summary));
        foreach (string problem in host.Problems)
        {
            output.WriteLine($"  → {OneLine.Of(problem)}");
        }
        if (host.Routes.Count > 0)
        {
            output.Write($"\n{Table(host.Routes, now)}");
        }
        if (host.Routes.Any(static row => row.Route is { Middlewares.Count: > 0 } or { Condition: not null }))
        {
            output.Write($"\n{Steps(host.Routes.Select(static row => row.Route).OrderByDescending(static route => route.Priority))}");
        }
        foreach (SiteCertificateStatus status in host.Routes.Select(static r => r.Certificate).OfType<SiteCertificateStatus>()
            .DistinctBy(static c => c.Host))
        {
            output.Write($"\n{Details(status, now)}");
        }
        if (host.Tasks.Count > 0)
        {
            TabText tasks = TabText.ForList().Header("Task", "Node", "Serving", "Problem");
            host.Tasks.ToList().ForEach(t => tasks.Line(Cells(t.Name, t.Hostname, t.Serving ? "yes" : "no", t.Problem)));
            output.Write($"\n{tasks}");
        }
        if (host.Routers.Count > 0)
        {
            TabText routers = TabText.ForList().Header("Router", "HTTP", "HTTPS", "Problem");
            host.Routers.ToList().ForEach(r => routers.Line(Cells(r.Hostname, r.HttpAddress, r.HttpsAddress, r.Problem)));
            output.Write($"\n{routers}");
        }
    }

    public static TabText Details(SiteCertificateStatus status, DateTimeOffset now) => TabText.ForObject()
        .LineIf("Host", OneLine.Of(status.Host))
        .LineIf("Certificate", Certificate(status, now))
        .LineIf("Issuer", OneLine.Of(status.Issuer))
        .LineIf("Serial", OneLine.Of(status.Serial))
        .LineIf("Next order", HumanTime.Ago(status.NextOrderAt, now))
        .LineIf("Progress", OneLine.Of(status.Progress))
        .LineIf("Problem", OneLine.Of(status.Problem));

    /// <summary>The section of <c>cluster inspect</c>; empty for the defaults.</summary>
    public static string Settings(RoutingSettings settings)
    {
        (string Name, string Value)[] all =
        [
            ("ACME directory", settings.AcmeDirectory),
            ("ACME email", settings.AcmeEmail),
            ("ACME server CA", settings.AcmeCa.Length > 0 ? "custom" : ""),
            ("ACME DNS provider", settings.AcmeDns?.Provider ?? ""),
            ("ACME DNS domains", string.Join(',', settings.AcmeDns?.Domains ?? [])),
            ("ACME DNS flags", string.Join(' ', settings.AcmeDns?.Flags ?? [])),
            ("Redirect to HTTPS", settings.RedirectsToHttps ? "yes" : ""),
            ("Expose by default", settings.ExposesByDefault ? "yes" : ""),
            ("Console host", settings.ConsoleHost),
            ("Entry points", string.Join(',', settings.EntryPoints)),
            ("Workers allowed to route", string.Join(' ', settings.RouterNodeIds)),
        ];
        string lines = string.Concat(all.Where(static s => s.Value.Length > 0).Select(static s => $"  {s.Name}: {OneLine.Of(s.Value)}\n"));
        return lines.Length > 0 ? $"Routing settings:\n{lines}" : "";
    }

    /// <summary>The line of <c>node inspect</c>; empty for a node that is no router and was not allowed to be one.</summary>
    public static string Router(Node node, RoutingSettings settings) =>
        !RouterLabel.IsRouter(node) ? settings.RouterNodeIds.Contains(node.Id) ? "allowed, but swarmd was not started as a router" : ""
        : RouterLabel.IsAllowed(node, settings) ? "allowed"
        : $"not allowed; run `swarmctl node update {node.Id} --allow-router`";

    private static TabText Steps(IEnumerable<HttpRoute> routes)
    {
        TabText table = TabText.ForList().Header("Name", "Path", "Priority", "Middlewares");
        foreach (HttpRoute route in routes)
        {
            table.Line(Cells(
                route.Name,
                route.Condition is null ? route.Path : $"{route.Path}, with conditions",
                $"{route.Priority}",
                string.Join(", ", route.Middlewares.Select(static step => $"{step.KindCase}").DefaultIfEmpty("none"))));
        }
        return table;
    }

    private static string Certificate(SiteCertificateStatus? status, DateTimeOffset now)
    {
        string source = status?.Source switch
        {
            null => "-",
            Source.None => status.Progress.Length > 0 ? "pending" : "none",
            Source.Acme => "ACME",
            Source.Secret => "secret",
            Source.PrivateCa => "private CA",
            _ => "unknown",
        };
        return status?.NotAfter is not { } end ? source
            : $"{source}, {(end.ToDateTimeOffset() > now ? "expires" : "expired")} {HumanTime.Ago(end, now)}";
    }

    private static string Number(double value) =>
        value.ToString(value >= 100 ? "0" : value >= 1 ? "0.#" : "0.##", CultureInfo.InvariantCulture);

    private static string Cells(params string[] cells) => string.Join('\t', cells.Select(OneLine.Of));
}

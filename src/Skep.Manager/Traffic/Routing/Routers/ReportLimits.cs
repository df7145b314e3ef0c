using System.Net;
using Skep.V1;

namespace Skep.Manager.Routing.Routers;

/// <summary>Bounds what the leader keeps of a router's report, which users see in terminals and pages.</summary>
internal static class ReportLimits
{
    public const int MaxFailingTasks = 1_000;
    public const int MaxProblems = 20;
    public const int MaxTextChars = 500;
    public const int MaxIdChars = 64;
    public const int MaxRouteChars = 2048;
    public const int MaxRequests = 100;

    /// <summary>The report without its traffic, and within the limits.</summary>
    public static RouterReport StatusOf(RouterReport report) => new()
    {
        HttpAddress = Address(report.HttpAddress),
        HttpsAddress = Address(report.HttpsAddress),
        IsDown = report.IsDown,
        Problems = { report.Problems.Take(MaxProblems).Select(static problem => Text(problem, MaxTextChars)) },
        FailingTasks =
        {
            report.FailingTasks.Take(MaxFailingTasks).Select(static task => new RouterReport.Types.FailingTask
            {
                TaskId = Text(task.TaskId, MaxIdChars),
                Port = task.Port,
                Problem = Text(task.Problem, MaxTextChars),
            }),
        },
        FailingRoutes =
        {
            report.FailingRoutes.Take(MaxFailingTasks).Select(static route => new RouterReport.Types.FailingRoute
            {
                ServiceId = Text(route.ServiceId, MaxIdChars),
                Route = Text(route.Route, MaxRouteChars),
                Problem = Text(route.Problem, MaxTextChars),
            }),
        },
    };

    /// <summary>The requests that a router has logged, within the limits.</summary>
    public static IEnumerable<LoggedRequest> RequestsOf(RequestLogResult result, string router) =>
        result.Requests.Where(static request => request.Time is { Seconds: > 0 and < uint.MaxValue, Nanos: >= 0 and < 1_000_000_000 })
            .TakeLast(MaxRequests).Select(request => new LoggedRequest(request)
            {
                Client = Text(request.Client, MaxIdChars),
                Method = Text(request.Method, MaxIdChars),
                Host = Text(request.Host, MaxTextChars),
                Target = Text(request.Target, MaxTextChars),
                Task = Text(request.Task, MaxTextChars),
                Router = router,
            });

    private static string Address(string text) => IPEndPoint.TryParse(text, out IPEndPoint? address) ? address.ToString() : "";

    private static string Text(string text, int maxChars) =>
        string.Concat(text.EnumerateRunes().Take(maxChars).Select(static c => System.Text.Rune.IsControl(c) ? " " : c.ToString()));
}

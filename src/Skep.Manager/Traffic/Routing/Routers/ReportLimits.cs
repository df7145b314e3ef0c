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

    /// <summary>The report without its traffic, and within the limits.</summary>
    public static RouterReport StatusOf(RouterReport report) => new()
    {
        HttpAddress = Address(report.HttpAddress),
        HttpsAddress = Address(report.HttpsAddress),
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
    };

    private static string Address(string text) => IPEndPoint.TryParse(text, out IPEndPoint? address) ? address.ToString() : "";

    private static string Text(string text, int maxChars) =>
        string.Concat(text.EnumerateRunes().Take(maxChars).Select(static c => System.Text.Rune.IsControl(c) ? " " : c.ToString()));
}

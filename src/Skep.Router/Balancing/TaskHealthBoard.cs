using Skep.Router.Monitoring;
using Skep.V1;

namespace Skep.Router.Balancing;

/// <summary>Publishes the failing tasks: in the log, a metric and the report.</summary>
internal sealed class TaskHealthBoard(RouterMetrics metrics, RouterLog log)
{
    private readonly Dictionary<(string TaskId, int Port), string> _problems = [];

    public RouterLog Log => log;

    /// <param name="problem">null if the task has recovered or was withdrawn.</param>
    public void Set(RouteTaskEntry task, int port, string? problem)
    {
        lock (_problems)
        {
            if (problem is null)
            {
                _problems.Remove((task.TaskId, port));
            }
            else
            {
                _problems[(task.TaskId, port)] = problem;
            }
            metrics.SetFailingTasks(_problems.Count);
        }
    }

    public List<RouterReport.Types.FailingTask> Failing()
    {
        lock (_problems)
        {
            return
            [
                .. _problems.OrderBy(static p => p.Key.TaskId, StringComparer.Ordinal).ThenBy(static p => p.Key.Port).Select(
                    static p => new RouterReport.Types.FailingTask { TaskId = p.Key.TaskId, Port = (uint)p.Key.Port, Problem = p.Value }),
            ];
        }
    }
}

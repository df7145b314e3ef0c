using Docker.Swarmkit.V1;
using Microsoft.Extensions.Logging;
using Skep.Api;
using Skep.Manager.Loops;
using Skep.Manager.Routing.Claims;
using Skep.Store;

namespace Skep.Manager.Routing.Explanations;

/// <summary>Counts the routes that are not served, and logs each once.</summary>
internal sealed partial class RouteMonitor(Func<RouteFacts> facts, TimeProvider time, ILogger logger) : StoreWorker
{
    /// <summary>How long it waits after a change, so that claims settle and a deployment costs few passes.</summary>
    public static readonly TimeSpan Delay = TimeSpan.FromSeconds(2);

    private const int MaxLinesPerPass = 20;

    // Authentication servers fail without a change of a route.
    private static readonly TimeSpan Period = TimeSpan.FromMinutes(1);

    private HashSet<(string Service, string Problem)> _known = [];
    private DateTimeOffset? _due;
    private int _count;

    public int UnservedCount => Volatile.Read(ref _count);

    public override DateTimeOffset? NextWake => _due;

    public override void Load(IStoreLists view) => (_known, _count, _due) = ([], 0, time.GetUtcNow() + Delay);

    public override bool Concerns(StoreChange change) => change.Object is Node or Service or Resource;

    public override void Observe(StoreCommit commit)
    {
        if (_due > time.GetUtcNow() + Delay
            && commit.Changes.Any(static change => RouteIndex.DependsOn(change) || IsRouter(change.Object) || IsRouter(change.Old)))
        {
            _due = time.GetUtcNow() + Delay;
        }
    }

    public override Task StepAsync(CancellationToken ct)
    {
        if (_due <= time.GetUtcNow())
        {
            List<(string, string)> unserved =
                [.. RouteFindings.Unserved(facts()).Select(static u => (u.Service.Spec.Annotations.Name, u.Problem))];
            foreach ((string service, string problem) in unserved.Except(_known).Take(MaxLinesPerPass))
            {
                LogUnserved(logger, service, problem);
            }
            (_known, _due) = ([.. unserved], time.GetUtcNow() + Period);
            Volatile.Write(ref _count, unserved.Count);
        }
        return Task.CompletedTask;
    }

    private static bool IsRouter(IStoreObject? stored) => stored is Node node && RouterLabel.IsRouter(node);

    [LoggerMessage(EventId = 8501, Level = LogLevel.Warning, Message = "Service {Service}: {Problem}")]
    private static partial void LogUnserved(ILogger logger, string service, string problem);
}

/// <summary>Runs the <see cref="RouteMonitor"/>.</summary>
internal sealed class RouteMonitorLoop(ClusterStore store, RouteMonitor monitor, TimeProvider time, ILogger logger)
    : StoreWorkerLoop(store, monitor, time, logger);

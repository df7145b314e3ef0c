using System.Collections.Concurrent;
using Docker.Swarmkit.V1;
using Skep.Api;
using Skep.Manager.Orchestration;
using Skep.Manager.Problems;
using Skep.Specs;
using Skep.Store;
using Skep.V1;
using Outcome = Skep.V1.ConnectProbe.Types.Outcome;

namespace Skep.Manager.Why;

/// <summary>
/// Has nodes probe a few random paths between tasks, so that a broken overlay is a problem even if no node knows its cause. A task
/// connects to a closed port of another one, whose kernel refuses it. The applications notice nothing.
/// </summary>
/// <param name="probe">Returns the outcome; null if the source's node cannot be asked.</param>
internal sealed class PathSampler(
    ClusterStore store, Func<PlacedTask, PlacedTask, CancellationToken, Task<Outcome?>> probe, Random random)
{
    /// <summary>Assigned to a protocol that is long obsolete.</summary>
    public const uint ClosedPort = 1;

    public const int FailuresToReport = 3;

    private const int NewPathsPerRound = 4;

    // Many services have no running task, or none on another node.
    private const int MaxAttemptsPerRound = 32;
    private const int MaxFailing = 16;

    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    // By the IDs of the two tasks.
    private readonly ConcurrentDictionary<(string From, string To), (TaskPath Path, int Failures)> _failing = new();

    /// <summary>Forgets what an earlier term has found.</summary>
    public Func<CancellationToken, Task> Begin()
    {
        _failing.Clear();
        return StepAsync;
    }

    public IEnumerable<Problem> FindProblems() =>
        from path in _failing.Values.Where(static failing => failing.Failures >= FailuresToReport).Select(static failing => failing.Path)
            .OrderBy(static path => path.From.Node.Id, StringComparer.Ordinal).DistinctBy(static path => path.NodePair)
        let text = new ProblemText(
            $"{path.From.NodeName} to {path.To.NodeName}",
            $"Task {path.From.Name} cannot reach task {path.To.Name} on network {path.Network}",
            $"See swarmctl network why {path.From.Name} {ObjectNames.Of(path.To.Task)}:{ClosedPort}",
            $"nodes/{path.To.Node.Id}")
        select new Problem("path", path.NodePair, ProblemSeverity.Warning, TimeSpan.Zero, () => text)
        {
            IsReported = true,
        };

    private static IEnumerable<NetworkAttachment> OverlaysOf(SwarmTask task) =>
        task.Networks.Where(static attachment => OverlayNetworks.Is(attachment.Network) && attachment.Network.Spec?.Ingress != true);

    // A node that does not respond, and a task that its node has doubts about, have problems of their own.
    private static PlacedTask? Place(IStoreView view, SwarmTask? task) =>
        task is { DesiredState: TaskState.Running, Status: { State: TaskState.Running, Err: "" } }
        && view.Get<Node>(task.NodeId) is { Status.State: NodeStatus.Types.State.Ready } node && node.Supports(Feature.DataPath)
            ? new(task, node)
            : null;

    private async Task StepAsync(CancellationToken ct)
    {
        foreach ((string From, string To) ended in _failing.Keys.Where(key => !IsRunning(key.From) || !IsRunning(key.To)))
        {
            _failing.TryRemove(ended, out _);
        }
        List<TaskPath> paths = [.. _failing.Values.Select(static failing => failing.Path)];
        paths.AddRange(ChoosePaths().Take(Math.Min(NewPathsPerRound, MaxFailing - paths.Count)));
        await Task.WhenAll(paths.DistinctBy(static path => path.Key).Select(path => TestAsync(path, ct)));

        bool IsRunning(string taskId) => store.Read(view => Place(view, view.Get<SwarmTask>(taskId))) is not null;
    }

    private async Task TestAsync(TaskPath path, CancellationToken ct)
    {
        Outcome? outcome = await probe(path.From, path.To, ct);
        if (outcome is Outcome.Refused or Outcome.Connected)
        {
            _failing.TryRemove(path.Key, out _);
        }
        else if (outcome is not null && await RespondsAsync(path.To, ct))
        {
            _failing[path.Key] = (path, _failing.GetValueOrDefault(path.Key).Failures + 1);
        }
    }

    // A node that has died is not marked down at once, and the network is not to blame for it.
    private async Task<bool> RespondsAsync(PlacedTask target, CancellationToken ct) => await probe(target, target, ct) is not null;

    // It reads the tasks of a few services only, however many there are.
    private IEnumerable<TaskPath> ChoosePaths()
    {
        Service[][] byNetwork =
        [
            .. from service in store.CaptureLists().List<Service>()
               from attachment in SpecReferences.NetworksOf(service.Spec)
               group service by attachment.Target into attached
               select attached.ToArray(),
        ];
        for (int attempt = 0; attempt < MaxAttemptsPerRound && byNetwork.Length > 0; attempt++)
        {
            Service[] attached = byNetwork[random.Next(byNetwork.Length)];
            if (store.Read(view => ChoosePath(view, attached)) is { } path)
            {
                yield return path;
            }
        }
    }

    private TaskPath? ChoosePath(IStoreView view, Service[] attached)
    {
        if (ChooseTask(view, attached, awayFrom: "") is not { } source || ChooseTask(view, attached, source.Node.Id) is not { } to)
        {
            return null;
        }
        IEnumerable<TaskPath> paths =
            from attachment in OverlaysOf(to.Task)
            where OverlaysOf(source.Task).Any(own => own.Network.Id == attachment.Network.Id)
            let address = PathFacts.IPv4Of(attachment.Addresses)
            where address is not null
            select new TaskPath(source, to with { Address = address }, attachment.Network.Spec?.Annotations?.Name ?? attachment.Network.Id);
        return paths.FirstOrDefault();
    }

    private PlacedTask? ChooseTask(IStoreView view, Service[] services, string awayFrom)
    {
        SwarmTask[] tasks =
            [.. view.TasksByService(services[random.Next(services.Length)].Id).Where(task => task.IsWanted() && task.NodeId != awayFrom)];
        return tasks.Length == 0 ? null : Place(view, tasks[random.Next(tasks.Length)]);
    }

    private sealed record TaskPath(PlacedTask From, PlacedTask To, string Network)
    {
        public (string From, string To) Key => (From.Task.Id, To.Task.Id);

        // The same in both directions: a probe needs a reply, so one fault breaks both.
        public string NodePair => string.Join(':', ((string[])[From.Node.Id, To.Node.Id]).Order(StringComparer.Ordinal));
    }
}

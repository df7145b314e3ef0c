using Docker.Swarmkit.V1;

namespace Skep.Acceptance.Faults.Silence;

/// <summary>Healthy tasks that a fault must not harm: replicated ones, global ones, and some that may not restart.</summary>
internal sealed class Bystanders
{
    public const string Sleep = "exec sleep 100000";

    private static readonly string[] Services = ["replicated", "global", "once"];

    private readonly SkepCluster _cluster;
    private readonly int _nodes;
    private readonly string[] _placement;
    private List<(string Id, TaskState Desired, int? Pid)> _before = [];

    private Bystanders(SkepCluster cluster, int nodes, string[] placement) => (_cluster, _nodes, _placement) = (cluster, nodes, placement);

    /// <param name="nodes">How many nodes the placement allows.</param>
    /// <param name="placement">Flags that restrict the services to some nodes.</param>
    public static async Task<Bystanders> StartAsync(SkepCluster cluster, int nodes, params string[] placement)
    {
        await cluster.CreateAsync("replicated", Sleep, ["--replicas", $"{nodes}", .. placement]);
        await cluster.CreateAsync("global", Sleep, ["--mode", "global", .. placement]);
        await cluster.CreateAsync("once", Sleep, ["--replicas", $"{nodes}", "--restart-condition", "none", .. placement]);
        foreach (string service in Services)
        {
            await cluster.RunsAsync(service, nodes);
        }
        var bystanders = new Bystanders(cluster, nodes, placement);
        bystanders._before = await bystanders.TasksAsync();
        return bystanders;
    }

    /// <summary>Asserts that the same processes run, no task was replaced, and none of their nodes was ever marked down.</summary>
    public async Task AreUnharmedAsync()
    {
        // An agent that runs a later task has also received every earlier order.
        await _cluster.ReadyAsync(_cluster.Daemons.Count);
        await _cluster.CreateAsync("later", Sleep, ["--mode", "global", .. _placement]);
        IReadOnlyList<SwarmTask> later = await _cluster.RunsAsync("later", _nodes);

        Assert.Equal(_before, await TasksAsync());
        Assert.All(_before, static task => Assert.True(Posix.Runs(task.Pid!.Value), $"the process of task {task.Id} has ended"));
        string logs = string.Concat(_cluster.Daemons.Select(static d => d.Log));
        Assert.All(later, t => Assert.DoesNotContain($"node {t.NodeId} missed its heartbeats and is down", logs, StringComparison.Ordinal));
    }

    private async Task<List<(string, TaskState, int?)>> TasksAsync() =>
    [
        .. (await Task.WhenAll(Services.Select(_cluster.TasksAsync))).SelectMany(static tasks => tasks)
            .OrderBy(static t => t.Id, StringComparer.Ordinal).Select(static t => (t.Id, t.DesiredState, t.Status.Container?.Pid)),
    ];
}

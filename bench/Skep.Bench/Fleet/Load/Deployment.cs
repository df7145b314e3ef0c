using System.Collections.Concurrent;
using System.Diagnostics;
using System.Numerics;
using Docker.Swarmkit.V1;

namespace Skep.Bench.Fleet.Load;

/// <summary>
/// Creates services and measures placement latency: from the scheduled time of the create call until the task reaches its agent. This
/// avoids coordinated omission when the managers fall behind.
/// </summary>
/// <param name="replicas">The tasks of each service.</param>
internal sealed class Deployment(int replicas)
{
    private const int CallsAtOnce = 16;
    private const int Teams = 10;

    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly ConcurrentDictionary<string, TimeSpan> _dueByName = [];
    private readonly ConcurrentDictionary<(string Service, ulong Slot), double> _placementMs = [];
    private readonly List<string> _networkIds = [];
    private int _arrivals;

    public ConcurrentQueue<string> ServiceIds { get; } = [];

    /// <summary>The total number of desired tasks.</summary>
    public int Wanted { get; private set; }

    /// <summary>How many tasks have arrived at agents, including replacements.</summary>
    public int Arrivals => _arrivals;

    public void Arrive(SwarmTask task)
    {
        Interlocked.Increment(ref _arrivals);
        if (_dueByName.TryGetValue(task.ServiceAnnotations.Name, out TimeSpan due))
        {
            _placementMs.TryAdd((task.ServiceId, task.Slot), (_clock.Elapsed - due).TotalMilliseconds);
        }
    }

    /// <summary>Creates overlay networks, which divide 10.0.0.0/8. Later services are attached to them in turn.</summary>
    public async Task CreateNetworksAsync(Control.ControlClient control, int count, CancellationToken ct)
    {
        int bits = BitOperations.Log2((uint)count) + 1;
        for (int i = 1; i <= count; i++)
        {
            int start = i << (16 - bits);
            var spec = new NetworkSpec
            {
                Annotations = new() { Name = $"net-{i}" },
                Ipam = new() { Configs = { new IPAMConfig { Subnet = $"10.{start >> 8}.{start & 255}.0/{8 + bits}" } } },
            };
            _networkIds.Add((await control.CreateNetworkAsync(new() { Spec = spec }, cancellationToken: ct)).Network.Id);
        }
    }

    /// <summary>Creates services with the given total of tasks, and waits until all are placed.</summary>
    /// <param name="control">The managers.</param>
    /// <param name="tasks">How many tasks.</param>
    /// <param name="tasksPerSecond">The rate; infinity creates all tasks in one burst.</param>
    /// <returns>A summary of the rate and latencies.</returns>
    public async Task<string> PlaceAsync(Control.ControlClient control, int tasks, double tasksPerSecond, CancellationToken ct)
    {
        (TimeSpan began, int first) = (_clock.Elapsed, ServiceIds.Count + 1);
        Wanted += tasks;
        _placementMs.Clear();
        var limit = new ParallelOptions { MaxDegreeOfParallelism = CallsAtOnce, CancellationToken = ct };
        await Parallel.ForAsync(0, (tasks + replicas - 1) / replicas, limit, async (i, token) =>
        {
            ServiceSpec spec = Spec(first + i, Math.Min(replicas, tasks - (i * replicas)));
            TimeSpan due = _dueByName[spec.Annotations.Name] = began + TimeSpan.FromSeconds(i * replicas / tasksPerSecond);
            if (due - _clock.Elapsed is { Ticks: > 0 } early)
            {
                await Task.Delay(early, token);
            }
            ServiceIds.Enqueue((await control.CreateServiceAsync(new() { Spec = spec }, cancellationToken: token)).Service.Id);
        });
        await Wait.UntilAsync($"{tasks} placements", () => _placementMs.Count == tasks, ct);
        _dueByName.Clear();
        return $"{tasks / (_clock.Elapsed - began).TotalSeconds:N0} placements per second, {Latencies.Describe(_placementMs.Values)}";
    }

    /// <summary>Creates a service with three tasks, and waits until the managers report them as running.</summary>
    public async Task RunSmallServiceAsync(Control.ControlClient control, CancellationToken ct)
    {
        const int Tasks = 3;
        Wanted += Tasks;
        ServiceSpec spec = Spec(0, Tasks);
        spec.Annotations.Name = $"small-{Wanted}";
        string id = (await control.CreateServiceAsync(new() { Spec = spec }, cancellationToken: ct)).Service.Id;
        ServiceIds.Enqueue(id);
        await Wait.UntilAnsweredAsync("the small service", async () => await CountRunningAsync(control, [id], ct) == Tasks, ct);
    }

    /// <summary>Whether the managers report all tasks as running.</summary>
    public async Task<bool> RunsAsync(Control.ControlClient control, CancellationToken ct) =>
        await CountRunningAsync(control, ServiceIds, ct) == Wanted;

    private static async Task<long> CountRunningAsync(Control.ControlClient control, IEnumerable<string> ids, CancellationToken ct) =>
        (await control.ListServiceStatusesAsync(new() { Services = { ids } }, cancellationToken: ct))
            .Statuses.Sum(static s => (long)s.RunningTasks);

    private ServiceSpec Spec(int number, int tasks) => new()
    {
        Annotations = new() { Name = $"app-{number:0000}", Labels = { ["team"] = $"team-{number % Teams}" } },
        Replicated = new() { Replicas = (ulong)tasks },
        Task = new()
        {
            Container = new()
            {
                Image = $"registry.example/shop/app-{number}:1.0",
                Args = { "--listen", ":8080" },
                Env = { "LOG_LEVEL=info", $"DATABASE=postgres://db.example/app-{number}" },
            },
            Networks = { _networkIds is [] ? [] : [new NetworkAttachmentConfig { Target = _networkIds[number % _networkIds.Count] }] },
            Resources = new() { Reservations = new() { NanoCpus = 100_000_000, MemoryBytes = 256 << 20 } },

            // The managers' own agents are real.
            Placement = new() { Constraints = { "node.role==worker" } },
        },
    };
}

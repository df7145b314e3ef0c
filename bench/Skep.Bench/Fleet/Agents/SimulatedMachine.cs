using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Agent.Tasks;
using Skep.Api;
using Skep.V1;

namespace Skep.Bench.Fleet.Agents;

/// <summary>The tasks of a simulated node. Each reaches its desired state at once, with one report. Thread-safe.</summary>
/// <param name="number">Gives the node its name and its zone.</param>
/// <param name="onArrival">Called once for each task.</param>
internal sealed class SimulatedMachine(int number, Action<SwarmTask> onArrival)
{
    private const long Cores = 16;
    private const long MemoryBytes = 64L << 30;
    private const double DiskBytes = 500e9;
    private const int Zones = 3;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, TaskState> _states = [];

    public StatusReports Reports { get; } = new(TimeProvider.System);

    public NodeDescription Describe(NodeTLSInfo tls) => new()
    {
        Hostname = $"sim-{number:0000}",
        Platform = new() { Architecture = "x86_64", Os = "linux" },
        Resources = new() { NanoCpus = Cores * 1_000_000_000, MemoryBytes = MemoryBytes },
        Engine = new()
        {
            EngineVersion = "simulated",
            Labels =
            {
                [SkepMark.EngineLabel] = SkepMark.Version,
                [DataPathLabels.Endpoint] = $"198.18.{number / 250}.{1 + (number % 250)}:4789",
                ["zone"] = $"zone-{number % Zones}",
            },
        },
        TlsInfo = tls,
    };

    public void Assign(AssignmentsMessage message)
    {
        lock (_gate)
        {
            foreach (AssignmentChange change in message.Changes.Where(static c => c.Assignment.Task is not null))
            {
                if (change.Action == AssignmentChange.Types.AssignmentAction.Remove)
                {
                    _states.Remove(change.Assignment.Task.Id);
                }
                else
                {
                    Follow(change.Assignment.Task);
                }
            }
        }
    }

    /// <summary>Fails a random running task, if there is one.</summary>
    public void FailOne()
    {
        lock (_gate)
        {
            if (Running().Shuffle().FirstOrDefault() is { } id)
            {
                Report(id, new() { State = TaskState.Failed, Err = "task: non-zero exit (1)", Container = new() { ExitCode = 1 } });
            }
        }
    }

    /// <summary>Generates synthetic usage for the machine and its tasks.</summary>
    public UsageReport Measure()
    {
        var report = new UsageReport { DiskSpace = new() { TotalBytes = DiskBytes, AvailableBytes = DiskBytes / 2 } };
        lock (_gate)
        {
            report.Tasks.Add(Running().Select(static id => new TaskUsage { TaskId = id, Used = UseOf(tasks: 1) }));
        }
        report.Machine = UseOf(report.Tasks.Count + 1);
        return report;
    }

    private static UsageFigures UseOf(int tasks)
    {
        double About(double mean) => tasks * mean * (0.5 + Random.Shared.NextDouble());
        return new()
        {
            CpuCores = About(0.1),
            MemoryBytes = About(200e6),
            DiskReadRate = About(20e3),
            DiskWriteRate = About(50e3),
            NetworkReceiveRate = About(100e3),
            NetworkTransmitRate = About(300e3),
        };
    }

    private IEnumerable<string> Running() => _states.Where(static s => s.Value == TaskState.Running).Select(static s => s.Key);

    private void Follow(SwarmTask task)
    {
        if (_states.TryAdd(task.Id, task.Status.State))
        {
            onArrival(task);
        }
        TaskState goal = task.DesiredState < TaskState.Shutdown ? task.DesiredState : TaskState.Shutdown;
        if (_states[task.Id] is <= TaskState.Running and var state && state < goal)
        {
            Report(task.Id, new() { State = goal, Container = new() { ContainerId = task.Id } });
        }
    }

    private void Report(string taskId, TaskStatus status)
    {
        status.Message = "simulated";
        status.Timestamp = Timestamp.FromDateTime(DateTime.UtcNow);
        _states[taskId] = status.State;
        Reports.Put(taskId, status);
    }
}

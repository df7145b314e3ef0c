using Skep.DataPlane.Balancing.Flows;

namespace Skep.DataPlane.Engine;

/// <summary>What a worker does while no frames arrive.</summary>
public enum WorkerWait
{
    /// <summary>Sleeps until a frame arrives.</summary>
    Sleep,

    /// <summary>Yields the processor to other threads.</summary>
    Yield,

    /// <summary>Checks again immediately.</summary>
    Busy,
}

/// <summary>The settings of a data plane.</summary>
public sealed record DataPlaneOptions
{
    public required IReadOnlyList<PortSpec> Ports { get; init; }

    /// <summary>The maximum number of workers.</summary>
    public const int MaxWorkers = 16;

    /// <summary>The number of workers. Each has a thread and a queue of every port.</summary>
    public int Workers { get; init; } = 1;

    /// <summary>What the workers do while no frames arrive.</summary>
    public WorkerWait Wait { get; init; }

    /// <summary>The core for each worker; empty for any core.</summary>
    public IReadOnlyList<int> Cores { get; init; } = [];

    /// <summary>How many flows each worker remembers.</summary>
    public FlowLimits Flows { get; init; } = new();

    /// <summary>The number of packet buffers for each worker.</summary>
    public int Buffers { get; init; } = 8_192;

    internal void Check()
    {
        if (Workers is < 1 or > MaxWorkers)
        {
            throw new ArgumentException($"--workers {Workers}: expected 1 to {MaxWorkers}");
        }
        if (Cores.Count > 0 && (Cores.Count != Workers || Cores.Distinct().Count() != Workers))
        {
            throw new ArgumentException(
                $"--cores {string.Join(',', Cores)} with --workers {Workers}: expected one different core for each worker");
        }
    }
}

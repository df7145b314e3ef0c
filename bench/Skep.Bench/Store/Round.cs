namespace Skep.Bench.Store;

/// <summary>The time per operation in one run.</summary>
internal sealed record Round(Cost Create, Cost BatchedCreate, Cost Update, Cost Lookup);

/// <summary>Wall-clock and CPU time. On a busy machine, only the latter is reliable.</summary>
internal readonly record struct Cost(double WallUs, double CpuUs);

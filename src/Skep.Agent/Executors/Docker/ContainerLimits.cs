using Docker.DotNet.Models;

namespace Skep.Agent.Executors.Docker;

/// <summary>
/// Checks the limits of a new container. If the kernel does not support a limit, an engine only warns and omits it; a task must not run
/// without a limit that it requested. Swappiness, which cgroup v2 lacks, limits nothing, so the engine's warning is enough for it.
/// </summary>
internal static class ContainerLimits
{
    /// <summary>The first missing limit; null if all are set.</summary>
    public static string? Missing(HostConfig requested, HostConfig made) => requested switch
    {
        { Memory: > 0 } when made.Memory <= 0 => "memory",
        { MemorySwap: > 0 } when made.MemorySwap <= 0 => "swap",
        { NanoCPUs: > 0 } when made.NanoCPUs <= 0 && made.CPUQuota <= 0 => "CPU time",
        { PidsLimit: > 0 } when made.PidsLimit is not > 0 => "processes",
        _ => null,
    };
}

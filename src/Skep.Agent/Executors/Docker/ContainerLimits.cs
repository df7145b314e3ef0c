using Docker.DotNet.Models;

namespace Skep.Agent.Executors.Docker;

/// <summary>
/// Checks the limits of a new container. If the kernel does not support a limit, an engine only warns and omits it; a task must not run
/// without a limit that it requested.
/// </summary>
internal static class ContainerLimits
{
    /// <summary>The first missing limit; null if all are set.</summary>
    public static string? Missing(HostConfig requested, HostConfig made) =>
        requested.Memory > 0 && made.Memory <= 0 ? "memory"
        : requested.MemorySwap > 0 && made.MemorySwap <= 0 ? "swap"
        : requested.MemorySwappiness is { } swappiness && made.MemorySwappiness != swappiness ? "memory swappiness"
        : requested.NanoCPUs > 0 && made.NanoCPUs <= 0 && made.CPUQuota <= 0 ? "CPU time"
        : requested.PidsLimit > 0 && made.PidsLimit is not > 0 ? "processes"
        : null;
}

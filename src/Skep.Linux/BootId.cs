namespace Skep.Linux;

/// <summary>Tells running machines apart, also those whose disks are copies of each other.</summary>
public static class BootId
{
    /// <summary>The random ID that the kernel chooses at each boot.</summary>
    public static string OfKernel => field ??= File.ReadAllText("/proc/sys/kernel/random/boot_id").Trim();

    /// <summary>The same with the network namespace, because machines may be containers that share a kernel.</summary>
    public static string OfMachine =>
        field ??= $"{OfKernel}-{string.Concat((new FileInfo("/proc/self/ns/net").LinkTarget ?? "").Where(char.IsAsciiDigit))}";
}

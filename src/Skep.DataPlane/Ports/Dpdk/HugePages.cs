using System.Globalization;

namespace Skep.DataPlane.Ports.Dpdk;

/// <summary>
/// Checks the huge pages that the kernel has reserved. Checking before EAL starts gives a better error, and allows another attempt.
/// </summary>
internal static class HugePages
{
    private const string KernelDirectory = "/sys/kernel/mm/hugepages";
    private const string Prefix = "hugepages-", Suffix = "kB";
    private const int UsualKb = 2048;

    /// <summary>Checks whether there are enough huge pages.</summary>
    /// <exception cref="IOException">There are not enough; the message says how many there are, and how to get more.</exception>
    public static void Require(int memoryMb, string directory = KernelDirectory)
    {
        long freeKb = 0, usual = 0;
        var found = new List<string>();
        string[] sizes = Directory.Exists(directory) ? Directory.GetDirectories(directory, Prefix + "*") : [];
        foreach (string size in sizes.Order(StringComparer.Ordinal))
        {
            if (long.TryParse(Path.GetFileName(size).AsSpan(Prefix.Length).TrimEnd(Suffix), CultureInfo.InvariantCulture, out long pageKb))
            {
                long free = Number(Path.Combine(size, "free_hugepages")), all = Number(Path.Combine(size, "nr_hugepages"));
                found.Add($"{free} of {all} pages of {pageKb} kB");
                freeKb += free * pageKb;
                usual = pageKb == UsualKb ? all : usual;
            }
        }
        if (freeKb >= memoryMb * 1024L)
        {
            return;
        }
        long wanted = usual + (memoryMb * 1024L - freeKb + UsualKb - 1) / UsualKb;
        throw new IOException(
            $"DPDK needs {memoryMb} MiB on huge pages, but the free pages are "
            + $"{(found.Count == 0 ? "none: this kernel has no huge pages" : string.Join(", ", found))}. To reserve them, run as root: "
            + $"'echo {wanted} > {KernelDirectory}/{Prefix}{UsualKb}{Suffix}/nr_hugepages'. Virtual devices also work without huge pages "
            + "('nohuge' after the device), but slower");
    }

    private static long Number(string file) =>
        File.Exists(file) && long.TryParse(File.ReadAllText(file), CultureInfo.InvariantCulture, out long value) ? value : 0;
}

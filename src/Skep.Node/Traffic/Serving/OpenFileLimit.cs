using System.Runtime.InteropServices;

namespace Skep.Node.Traffic.Serving;

/// <summary>The process's limit of open files, of which each connection takes one.</summary>
internal static partial class OpenFileLimit
{
    /// <summary>Enough for 10,000 clients, to whom the router gives two fifths.</summary>
    public const long Recommended = 25_000;

    private const int NoFile = 7;

    /// <summary>Raises the soft limit to the hard one.</summary>
    /// <returns>The limit in force.</returns>
    public static long Raise()
    {
        if (GetLimit(NoFile, out Limit limit) != 0)
        {
            throw new IOException($"cannot read the limit of open files: {Marshal.GetLastPInvokeErrorMessage()}");
        }
        return (long)Math.Min(SetLimit(NoFile, limit with { Soft = limit.Hard }) == 0 ? limit.Hard : limit.Soft, long.MaxValue);
    }

    [LibraryImport("libc", EntryPoint = "getrlimit", SetLastError = true)]
    private static partial int GetLimit(int resource, out Limit limit);

    [LibraryImport("libc", EntryPoint = "setrlimit")]
    private static partial int SetLimit(int resource, in Limit limit);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Limit(ulong Soft, ulong Hard);
}

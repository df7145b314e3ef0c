using System.Globalization;
using System.IO.Enumeration;

namespace Skep.Coordination.Serving;

/// <summary>
/// The number of open file descriptors of this process. It is counted periodically, not on request, because counting tens of thousands
/// takes longer than a client should wait.
/// </summary>
internal sealed class OpenFiles
{
    // /proc/self/fdinfo has as many entries as fd, whose links would each be followed, which takes ten times as long.
    private const string Directory = "/proc/self/fdinfo";
    private const string Limits = "/proc/self/limits";
    private const string LimitsLine = "Max open files";

    public OpenFiles()
    {
        Max = ReadMost();
        Look();
    }

    /// <summary>The last count; 0 if the system does not report it.</summary>
    public long Count { get; private set; }

    /// <summary>The limit; 0 if the system does not report it.</summary>
    public long Max { get; }

    /// <summary>Counts them again.</summary>
    public void Look()
    {
        try
        {
            // The directory itself is open while it is read.
            Count = new FileSystemEnumerable<byte>(Directory, static (ref FileSystemEntry _) => 0).Count() - 1;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The last count is kept, especially if no file descriptor is left to count with.
        }
    }

    // Max open files            1024                 524288               files
    private static long ReadMost()
    {
        try
        {
            string line = File.ReadLines(Limits).FirstOrDefault(static l => l.StartsWith(LimitsLine, StringComparison.Ordinal), LimitsLine);
            string soft = line[LimitsLine.Length..].Trim().Split(' ')[0];
            return long.TryParse(soft, NumberStyles.None, CultureInfo.InvariantCulture, out long max)
                ? max
                : soft == "unlimited" ? long.MaxValue : 0;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return 0;
        }
    }
}

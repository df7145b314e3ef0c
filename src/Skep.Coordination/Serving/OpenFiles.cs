using System.Globalization;
using System.IO.Enumeration;

namespace Skep.Coordination.Serving;

/// <summary>
/// How many files and connections this process has open. It is counted now and then and not when somebody asks, since counting tens of
/// thousands takes longer than a client should wait.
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

    /// <summary>How many there were at the last look; 0 where the system does not tell.</summary>
    public long Count { get; private set; }

    /// <summary>How many there may be; 0 where the system does not tell.</summary>
    public long Max { get; }

    /// <summary>Counts them anew.</summary>
    public void Look()
    {
        try
        {
            // The folder itself is open while it is read.
            Count = new FileSystemEnumerable<byte>(Directory, static (ref FileSystemEntry _) => 0).Count() - 1;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The last count stays, above all where no file descriptor is left to count with.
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

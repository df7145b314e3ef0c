using System.Globalization;
using Skep.Linux;

namespace Skep.Node.StateFiles;

/// <summary>Finds the daemon of a state directory, which another process may have started.</summary>
public static class DaemonProcess
{
    private const string Name = "swarmd";

    /// <summary>The process that holds the state directory's lock; null if there is none. Only root sees other users' processes.</summary>
    public static int? Find(string stateDirectory)
    {
        string held = Path.Combine(RealPath.Of(stateDirectory), StateLock.FileName);
        foreach (string process in Directory.EnumerateDirectories("/proc"))
        {
            if (int.TryParse(Path.GetFileName(process), NumberStyles.None, CultureInfo.InvariantCulture, out int pid) && Has(process, held))
            {
                return pid;
            }
        }

        return null;
    }

    /// <summary>Whether a running process's binary has been replaced on disk. False if the process has exited.</summary>
    public static bool RunsReplacedBinary(int pid) =>
        new FileInfo($"/proc/{pid}/exe").LinkTarget?.EndsWith(" (deleted)", StringComparison.Ordinal) == true;

    private static bool Has(string process, string file)
    {
        try
        {
            return File.ReadAllText($"{process}/comm").StartsWith(Name, StringComparison.Ordinal)
                && Directory.EnumerateFileSystemEntries($"{process}/fd").Any(fd => new FileInfo(fd).LinkTarget == file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // It has ended, or is another user's.
            return false;
        }
    }
}

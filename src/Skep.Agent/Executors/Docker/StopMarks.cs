using System.Globalization;

namespace Skep.Agent.Executors.Docker;

/// <summary>
/// Records on disk which containers were asked to stop, and when, because an engine does not report this after a restart of the node.
/// </summary>
internal sealed class StopMarks(string directory)
{
    /// <summary>
    /// Records the stop. If the disk is full, it is not recorded: a second signal is better than a task that cannot be stopped.
    /// </summary>
    public void Set(string taskId, DateTimeOffset at)
    {
        try
        {
            Directory.CreateDirectory(directory, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
            File.WriteAllText(PathOf(taskId), at.ToUnixTimeMilliseconds().ToString(CultureInfo.InvariantCulture));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Other writes to that disk report the problem.
        }
    }

    /// <summary>When the container was asked to stop; null if it was not.</summary>
    public DateTimeOffset? Of(string taskId)
    {
        string path = PathOf(taskId);
        return File.Exists(path) && long.TryParse(File.ReadAllText(path), NumberStyles.None, CultureInfo.InvariantCulture, out long ms)
            && ms < 1L << 47
            ? DateTimeOffset.FromUnixTimeMilliseconds(ms)
            : null;
    }

    public string PathOf(string taskId) => Path.Combine(directory, taskId);

    public void Remove(string taskId)
    {
        if (Directory.Exists(directory))
        {
            File.Delete(PathOf(taskId));
        }
    }

    /// <summary>Removes the records of unknown tasks.</summary>
    public void RemoveUnknown(Func<string, bool> isKnown)
    {
        foreach (string path in Directory.Exists(directory) ? Directory.GetFiles(directory) : [])
        {
            if (!isKnown(Path.GetFileName(path)))
            {
                File.Delete(path);
            }
        }
    }
}

using System.IO.Enumeration;

namespace Skep.Storage;

/// <summary>
/// Finds out whether a container has written to a new volume. The engine fills that with the image's files, so only their
/// times tell. A change of owners or modes, which many entry points make, is no write.
/// </summary>
/// <param name="data">The volume's directory.</param>
public sealed class FirstWrite(string data)
{
    // A larger tree is not walked again and again, and counts as written.
    private const int MaxEntries = 100_000;

    private static readonly EnumerationOptions Recursive = new() { RecurseSubdirectories = true, AttributesToSkip = 0 };

    // Beside the data. Its time is from the same clock as those of the files.
    private string StartFile => Path.Combine(Path.GetDirectoryName(data)!, "skep-started");

    /// <summary>Call it just before the container starts.</summary>
    public void MarkStart() => File.WriteAllBytes(StartFile, []);

    /// <param name="startedAt">As the engine has it, which is a little late. It counts if the start was not marked.</param>
    public bool HasHappened(DateTimeOffset startedAt)
    {
        DateTimeOffset start = File.Exists(StartFile) ? File.GetLastWriteTimeUtc(StartFile) : startedAt;
        var times = new FileSystemEnumerable<DateTimeOffset>(data, static (ref entry) => entry.LastWriteTimeUtc, Recursive)
        {
            ShouldRecursePredicate = static (ref entry) => !entry.Attributes.HasFlag(FileAttributes.ReparsePoint),
        };

        // A file may be created with an old time, but that changes its directory.
        bool hasRootChanged = Directory.GetLastWriteTimeUtc(data) > start;
        return times.Index().Any(entry => hasRootChanged || entry.Item > start || entry.Index == MaxEntries);
    }
}

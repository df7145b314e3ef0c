using System.Text.Unicode;
using Swarmctl.Output;

namespace Swarmctl.Tasks;

/// <summary>
/// Finds the files whose names or link targets are not UTF-8. .NET replaces their invalid bytes by U+FFFD, so it can neither open such a
/// file nor tell two of them apart. A name may also really contain that character, and is then copied like any other.
/// </summary>
internal sealed class NonUtf8Names
{
    /// <summary>What .NET makes of an invalid byte.</summary>
    public const char Replacement = '\uFFFD';

    private const int MaxListed = 5;
    private const string CommandLine = "/proc/self/cmdline";

    private readonly List<string> _listed = [];
    private int _count;

    /// <summary>Rejects a path whose bytes were lost when the command line was read.</summary>
    /// <exception cref="UserException">It is such a path.</exception>
    public static void CheckArgument(string path)
    {
        if (path.Contains(Replacement) && File.Exists(CommandLine) && !Utf8.IsValid(File.ReadAllBytes(CommandLine)))
        {
            throw new UserException($"{OneLine.Of(path)}: the path is not UTF-8; copy the directory above it as a tar archive, with -");
        }
    }

    /// <summary>Rejects a file or directory of this machine that has such names, before any of it is sent.</summary>
    /// <exception cref="UserException">It has some, or cannot be read.</exception>
    public static void CheckSource(string path)
    {
        var names = new NonUtf8Names();
        try
        {
            names.Search(Path.TrimEndingDirectorySeparator(path));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UserException(e.Message);
        }
        names.ThrowIfAny("Nothing was copied", "tar -cf - DIRECTORY | swarmctl task cp - TASK:PATH");
    }

    /// <summary>Adds a file that cannot be copied.</summary>
    public void Add(string path)
    {
        if (++_count <= MaxListed)
        {
            _listed.Add(OneLine.Of(path));
        }
    }

    /// <summary>Reports the files, if there are any.</summary>
    /// <param name="outcome">What became of the other files.</param>
    /// <param name="command">A command that copies all of them.</param>
    /// <exception cref="UserException">There are some.</exception>
    public void ThrowIfAny(string outcome, string command)
    {
        if (_count > 0)
        {
            throw new UserException(
                $"the name or link target of {(_count == 1 ? "1 file" : $"{_count} files")} is not UTF-8: {string.Join(", ", _listed)}"
                + $"{(_count > MaxListed ? ", …" : "")}. {outcome}. A tar archive keeps such names: {command}");
        }
    }

    private void Search(string path)
    {
        if (new FileInfo(path).LinkTarget is { } target)
        {
            if (target.Contains(Replacement) && !Path.Exists(Path.Combine(Path.GetDirectoryName(path)!, target)))
            {
                Add(path);
            }
            return;
        }
        var seen = new HashSet<string>(StringComparer.Ordinal);
        foreach (string entry in Directory.Exists(path) ? Directory.EnumerateFileSystemEntries(path) : [])
        {
            if (Path.GetFileName(entry).Contains(Replacement) && !(Path.Exists(entry) && seen.Add(entry)))
            {
                Add(entry);
            }
            else
            {
                Search(entry);
            }
        }
    }
}

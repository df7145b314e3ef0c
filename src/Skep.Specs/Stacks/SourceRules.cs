using Skep.Api;
using Skep.V1;

namespace Skep.Specs.Stacks;

/// <summary>Validates the source of a stack. One user sends it and another writes it to a disk, so no path may lead elsewhere.</summary>
public static class SourceRules
{
    /// <summary>The maximum number of files, and of each list of names.</summary>
    public const int MaxFiles = 2_000;

    /// <summary>What a file's mode may have.</summary>
    public const uint PermissionBits = 0b111_111_111;

    private const int MaxPathChars = 1_024;

    /// <summary>Why a source is invalid; null if it is valid.</summary>
    public static string? WhyInvalid(StackSource source)
    {
        IList<string>[] lists = [source.ComposeFiles, source.VolumePaths, source.FixedFiles, source.Profiles];
        if (source.Files.Count > MaxFiles || lists.Any(static list => list.Count > MaxFiles))
        {
            return $"it has more than {MaxFiles} files or profiles";
        }
        HashSet<string> paths = [.. source.Files.Select(static file => file.Path)];
        bool hasComposeFiles = source.ComposeFiles.Count > 0 && source.ComposeFiles.All(paths.Contains);
        return WhyInvalid(source.Files) ?? WhyNotPlain(source.VolumePaths)
            ?? (hasComposeFiles ? null : "a compose file is not among its files");
    }

    /// <summary>Why files cannot be written to a directory; null if they can.</summary>
    public static string? WhyInvalid(IReadOnlyCollection<StackSource.Types.File> files)
    {
        HashSet<string> paths = [.. files.Select(static file => file.Path)];
        if (WhyNotPlain(paths) is { } invalid)
        {
            return invalid;
        }
        if (paths.FirstOrDefault(IsOfGit) is { } ofGit)
        {
            return $"{UserText.Short(ofGit)} could be part of a Git repository, whose settings run commands";
        }
        if (paths.Count < files.Count)
        {
            return "two files have the same path";
        }
        return files.Any(static file => file.Mode > PermissionBits) ? "a file's mode has more than the permission bits" : null;
    }

    private static string? WhyNotPlain(IEnumerable<string> paths) => paths.FirstOrDefault(static path => !IsPlain(path)) is { } invalid
        ? $"the path {UserText.Quote(UserText.Short(invalid))} is too long, is not relative, or has . or .. or a "
            + "backslash or control character"
        : null;

    // Git also takes any directory with a file HEAD for a repository. Some file systems ignore letter case.
    private static bool IsOfGit(string path) => path.ToUpperInvariant().Split('/') is var parts
        && (parts.Contains(".GIT") || parts[^1] == "HEAD");

    private static bool IsPlain(string path) => path.Length <= MaxPathChars
        && !path.Any(static c => char.IsControl(c) || c == '\\')
        && path.Split('/').All(static part => part is not ("" or "." or ".."));
}

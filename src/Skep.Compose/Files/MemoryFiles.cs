namespace Skep.Compose.Files;

/// <summary>Files in memory. A directory exists if a file is below it, or if its path is listed with a trailing slash.</summary>
/// <param name="files">The contents, by absolute path.</param>
/// <param name="modes">The permission bits of those files that do not have the default ones.</param>
public sealed class MemoryFiles(IReadOnlyDictionary<string, byte[]> files, IReadOnlyDictionary<string, uint>? modes = null) : IComposeFiles
{
    private const uint FileMode = 0b110_100_100, DirectoryMode = 0b111_101_101;

    public FileEntry Stat(string path)
    {
        if (!path.EndsWith('/') && files.TryGetValue(path, out byte[]? content))
        {
            return new(FileKind.File, content.Length, modes?.GetValueOrDefault(path, FileMode) ?? FileMode);
        }
        return Below(path).Any() ? new(FileKind.Directory, Mode: DirectoryMode) : new(FileKind.Missing);
    }

    public byte[] Read(string path, int maxBytes) =>
        !files.TryGetValue(path, out byte[]? content) ? throw new FileNotFoundException($"{path} does not exist")
        : content.Length > maxBytes ? throw new IOException($"{path} is larger than {maxBytes} bytes")
        : content;

    public IEnumerable<string> List(string directory) => Below(directory).Any()
        ? Below(directory).Select(static rest => rest.Split('/')[0]).Where(static name => name != "").Distinct()
        : throw new DirectoryNotFoundException($"{directory} is not a directory");

    private IEnumerable<string> Below(string directory)
    {
        string prefix = directory.TrimEnd('/') + "/";
        return files.Keys.Where(path => path.StartsWith(prefix, StringComparison.Ordinal)).Select(path => path[prefix.Length..]);
    }
}

using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using Google.Protobuf;
using Skep.Api;
using Skep.Compose.Catalog;
using Skep.Compose.Files;
using Skep.Specs;
using Swarmctl.Output;
using Swarmctl.Stacks;
using SourceFile = Skep.V1.StackSource.Types.File;

namespace Swarmctl.Catalog;

/// <summary>Reads the packages in a directory or an archive. It follows no link and unpacks nothing, so it gets no other file.</summary>
internal static class SourceReader
{
    // A copy of a repository also has logos and a website.
    private const int MaxEntries = 100_000;
    private const int MaxPathLength = 1024;
    private const long MaxArchiveBytes = 512 * 1024 * 1024;

    private const uint FileMode = 0b110_100_100, ExecutableMode = 0b111_101_101, OwnerMayExecute = 0b001_000_000;

    /// <param name="sha256">The digest that an archive must have; null for any.</param>
    /// <exception cref="UserException">It cannot be read, or is invalid.</exception>
    public static List<SourceFile> Read(string path, string? sha256, Action<string> warn)
    {
        try
        {
            return Directory.Exists(path) && sha256 is null ? Read(() => InDirectory(path), warn) : ReadArchive(path, sha256, warn);
        }
        catch (Exception e) when (e is IOException or InvalidDataException or UnauthorizedAccessException or FormatException
            or OverflowException or NotSupportedException or ArgumentException or InvalidOperationException)
        {
            throw new UserException(OneLine.Of($"cannot add {path}: {e.Message}"));
        }
    }

    private static List<SourceFile> ReadArchive(string path, string? sha256, Action<string> warn)
    {
        FileEntry stat = new DiskFiles().Stat(path);
        if (stat.Kind != FileKind.File || stat.SizeBytes > MaxArchiveBytes)
        {
            throw new IOException($"expected a directory without --sha256, or an archive of at most {ByteSizes.Format(MaxArchiveBytes)}");
        }
        using FileStream file = File.OpenRead(path);
        string? digest = sha256 is null ? null : Convert.ToHexStringLower(SHA256.HashData(file));
        if (digest != sha256?.Split(':')[^1].ToLowerInvariant())
        {
            throw new InvalidDataException($"its SHA-256 is {digest}, which is not the given one");
        }
        return Read(() => InArchive(file), warn);
    }

    // The first pass finds the packages, and the second reads only their files.
    private static List<SourceFile> Read(Func<IEnumerable<Entry>> list, Action<string> warn)
    {
        HashSet<string> wanted = [.. SourceFiles.Select([.. Checked(list()).Select(static entry => entry.Path)])];
        List<SourceFile> files = [];
        long left = SourceFiles.MaxBytes;
        foreach (Entry entry in Checked(list()).Where(entry => wanted.Contains(entry.Path)))
        {
            if (entry.Open is null)
            {
                warn(OneLine.Of($"{UserText.Short(entry.Path)} is left out: it is a link or a special file"));
                continue;
            }
            left -= entry.SizeBytes + entry.Path.Length;
            if (left < 0 || files.Count == SourceFiles.MaxFiles)
            {
                throw new InvalidDataException(
                    $"its packages exceed {SourceFiles.MaxFiles} files or {ByteSizes.Format(SourceFiles.MaxBytes)}; "
                    + "put large files into images");
            }
            byte[] data = new byte[entry.SizeBytes];
            using Stream content = entry.Open();
            content.ReadExactly(data);
            uint mode = (entry.Mode & OwnerMayExecute) != 0 ? ExecutableMode : FileMode;
            files.Add(new() { Path = entry.Path, Data = UnsafeByteOperations.UnsafeWrap(data), Mode = mode });
        }
        return files;
    }

    private static IEnumerable<Entry> Checked(IEnumerable<Entry> entries)
    {
        long bytes = 0;
        foreach ((int index, Entry entry) in entries.Index())
        {
            bytes += Math.Min(entry.SizeBytes, MaxArchiveBytes + 1);
            if (index == MaxEntries || bytes > MaxArchiveBytes)
            {
                throw new InvalidDataException($"it has more than {MaxEntries} files or {ByteSizes.Format(MaxArchiveBytes)}");
            }
            if (entry.Path.Length > MaxPathLength)
            {
                throw new InvalidDataException($"its path {UserText.Short(entry.Path)} has more than {MaxPathLength} characters");
            }
            string[] parts = [.. entry.Path.Split('/').Where(static part => part is not ("" or "."))];
            if (entry.Path.StartsWith('/') || parts.Contains(".."))
            {
                throw new InvalidDataException($"its path {UserText.Quote(UserText.Short(entry.Path))} leads outside of it");
            }
            if (!entry.IsDirectory && !parts.Contains(".git"))
            {
                yield return entry with { Path = string.Join('/', parts) };
            }
        }
    }

    private static IEnumerable<Entry> InDirectory(string root)
    {
        var disk = new DiskFiles();
        for (var open = new Stack<DirectoryInfo>([new(root)]); open.TryPop(out DirectoryInfo? directory);)
        {
            foreach (FileSystemInfo child in directory.EnumerateFileSystemInfos().Where(static child => child.Name != ".git"))
            {
                FileEntry stat = child.LinkTarget is null ? disk.Stat(child.FullName) : new(FileKind.Other);
                if (stat.Kind == FileKind.Directory)
                {
                    open.Push(new(child.FullName));
                }
                Func<Stream>? read = stat.Kind == FileKind.File ? () => File.OpenRead(child.FullName) : null;
                yield return new(
                    Path.GetRelativePath(root, child.FullName), stat.Kind == FileKind.Directory, stat.SizeBytes, stat.Mode, read);
            }
        }
    }

    private static IEnumerable<Entry> InArchive(FileStream file)
    {
        file.Position = 0;
        (int first, int second) = (file.ReadByte(), file.ReadByte());
        file.Position = 0;
        return (first, second) switch
        {
            ('P', 'K') => InZip(file),
            (0x1F, 0x8B) => InTar(new GZipStream(file, CompressionMode.Decompress, leaveOpen: true)),
            _ => InTar(file),
        };
    }

    private static IEnumerable<Entry> InZip(Stream file)
    {
        const int TypeBits = 0xF000, Regular = 0x8000;
        using var zip = new ZipArchive(file, ZipArchiveMode.Read, leaveOpen: true);
        foreach (ZipArchiveEntry entry in zip.Entries)
        {
            uint mode = (uint)entry.ExternalAttributes >> 16;
            string path = entry.FullName.Replace('\\', '/');
            yield return new(path, path.EndsWith('/'), entry.Length, mode, (mode & TypeBits) is 0 or Regular ? entry.Open : null);
        }
    }

    private static IEnumerable<Entry> InTar(Stream file)
    {
        using var tar = new TarReader(file, leaveOpen: true);
        while (tar.GetNextEntry() is { } entry)
        {
            bool isFile = entry.EntryType is TarEntryType.RegularFile or TarEntryType.V7RegularFile;
            if (entry.EntryType != TarEntryType.GlobalExtendedAttributes)
            {
                Func<Stream>? read = isFile ? () => Copy(entry) : null;
                yield return new(entry.Name, entry.EntryType == TarEntryType.Directory, entry.Length, (uint)entry.Mode, read);
            }
        }

        // The reader needs its own stream to skip to the next entry.
        static MemoryStream Copy(TarEntry entry)
        {
            var copy = new MemoryStream();
            entry.DataStream?.CopyTo(copy);
            copy.Position = 0;
            return copy;
        }
    }

    /// <param name="Open">Null unless it is a regular file.</param>
    private sealed record Entry(string Path, bool IsDirectory, long SizeBytes, uint Mode, Func<Stream>? Open);
}

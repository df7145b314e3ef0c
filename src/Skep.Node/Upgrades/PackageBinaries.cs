using System.Formats.Tar;
using System.IO.Compression;
using Skep.Node.Packages;

namespace Skep.Node.Upgrades;

/// <summary>Extracts the binaries from a package.</summary>
internal static class PackageBinaries
{
    private const UnixFileMode Executable = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
        | UnixFileMode.GroupRead | UnixFileMode.GroupExecute | UnixFileMode.OtherRead | UnixFileMode.OtherExecute;

    /// <summary>Whether the file is a Debian package.</summary>
    public static bool IsDeb(string package)
    {
        using FileStream file = File.OpenRead(package);
        return DebMember.AreIn(file);
    }

    /// <summary>Extracts the binaries of a <c>.tar.gz</c> or <c>.deb</c> into a directory.</summary>
    /// <exception cref="InvalidDataException">The package lacks one of them, or cannot be read.</exception>
    public static async Task ExtractAsync(string package, string directory, CancellationToken ct)
    {
        await using FileStream file = File.OpenRead(package);
        if (DebMember.AreIn(file))
        {
            SkipToData(file);
        }

        await using var plain = new GZipStream(file, CompressionMode.Decompress);
        await using var archive = new TarReader(plain);
        var missing = OwnBinaries.Names.ToHashSet(StringComparer.Ordinal);
        while (missing.Count > 0 && await archive.GetNextEntryAsync(copyData: false, ct) is { } entry)
        {
            if (entry.EntryType is TarEntryType.RegularFile or TarEntryType.V7RegularFile && entry.Name.Split('/') is [.., "bin", var name]
                && missing.Remove(name))
            {
                string path = Path.Combine(directory, name);
                await entry.ExtractToFileAsync(path, overwrite: true, ct);
                File.SetUnixFileMode(path, Executable);
            }
        }

        if (missing.Count > 0)
        {
            throw new InvalidDataException($"the package has no {string.Join(" and no ", missing.Order(StringComparer.Ordinal))}");
        }
    }

    private static void SkipToData(FileStream file) =>
        file.Position = DebMember.All(file).FirstOrDefault(static member => member.Name == "data.tar.gz")?.Position
            ?? throw new InvalidDataException("the .deb has no data.tar.gz; make packages with ./run --package");
}

using System.Formats.Tar;
using System.IO.Compression;
using Grpc.Core;

namespace Skep.Node.Packages;

/// <summary>Archives this node's binaries. The archive is reproducible, so all managers of one build serve the same package.</summary>
internal static class OwnBinaries
{
    /// <summary>The files in a package's bin directory, in archive order.</summary>
    public static readonly IReadOnlyList<string> Names = ["swarmctl", "swarmd", "swarmd-supervisor"];

    private const UnixFileMode Executable = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
        | UnixFileMode.GroupRead | UnixFileMode.GroupExecute | UnixFileMode.OtherRead | UnixFileMode.OtherExecute;

    // Any fixed time works, but tar warns about an implausibly old one.
    private static readonly DateTimeOffset EntryTime = new(2020, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>Writes the archive: the binaries in <c>skep/bin/</c>, as a <c>.tar.gz</c>.</summary>
    /// <exception cref="PackageException">The directory has no binaries that run on other machines.</exception>
    public static async Task ArchiveAsync(string directory, Stream output, CancellationToken ct)
    {
        Check(directory);
        await using var compressed = new GZipStream(output, CompressionLevel.Optimal, leaveOpen: true);
        await using var archive = new TarWriter(compressed, TarEntryFormat.Ustar, leaveOpen: true);
        foreach (string name in (string[])["skep/", "skep/bin/"])
        {
            await archive.WriteEntryAsync(Entry(TarEntryType.Directory, name), ct);
        }

        foreach (string name in Names)
        {
            UstarTarEntry entry = Entry(TarEntryType.RegularFile, "skep/bin/" + name);
            await using FileStream program = File.OpenRead(Path.Combine(directory, name));
            entry.DataStream = program;
            await archive.WriteEntryAsync(entry, ct);
        }
    }

    private static UstarTarEntry Entry(TarEntryType type, string name) => new(type, name)
    {
        Mode = Executable,
        ModificationTime = EntryTime,
        UserName = "root",
        GroupName = "root",
    };

    private static void Check(string directory)
    {
        if (File.Exists(Path.Combine(directory, "swarmd.dll")))
        {
            throw new PackageException(
                StatusCode.FailedPrecondition,
                $"this manager runs a development build from {directory}, which needs the .NET runtime and cannot be installed on other "
                + "machines. Build the binaries with ./run --build and start the manager from bin/");
        }

        if (Names.FirstOrDefault(name => !File.Exists(Path.Combine(directory, name))) is { } missing)
        {
            throw new PackageException(
                StatusCode.FailedPrecondition,
                $"{missing} is missing in {directory}, so this manager cannot serve its binaries to other machines. Put "
                + $"{string.Join(", ", Names)} from one build into that directory");
        }

        // An upgrade has replaced the binaries. This process would label them with its own version.
        if (new FileInfo("/proc/self/exe").LinkTarget?.EndsWith(" (deleted)", StringComparison.Ordinal) == true)
        {
            throw new PackageException(
                StatusCode.FailedPrecondition,
                $"the binaries in {directory} were replaced since this manager started; restart it to serve the new ones");
        }
    }
}

using System.Formats.Tar;
using System.IO.Compression;
using Grpc.Core;

namespace Skep.Node.Packages;

/// <summary>
/// Packs the programs that this node runs. The same programs give the same bytes on every machine, so that all managers of one build
/// offer one package.
/// </summary>
internal static class OwnBinaries
{
    /// <summary>What a package has in its folder bin, in the order of the archive.</summary>
    public static readonly IReadOnlyList<string> Names = ["swarmctl", "swarmd", "swarmd-supervisor"];

    private const UnixFileMode Executable = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
        | UnixFileMode.GroupRead | UnixFileMode.GroupExecute | UnixFileMode.OtherRead | UnixFileMode.OtherExecute;

    // Any fixed time will do. Tar warns of one that is older than tar.
    private static readonly DateTimeOffset Packed = new(2020, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>Writes the archive: the programs in <c>skep/bin/</c>, as a <c>.tar.gz</c>.</summary>
    /// <exception cref="PackageException">The folder does not have programs that run on other machines.</exception>
    public static async Task PackAsync(string directory, Stream output, CancellationToken ct)
    {
        Check(directory);
        await using var packed = new GZipStream(output, CompressionLevel.Optimal, leaveOpen: true);
        await using var archive = new TarWriter(packed, TarEntryFormat.Ustar, leaveOpen: true);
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
        ModificationTime = Packed,
        UserName = "root",
        GroupName = "root",
    };

    private static void Check(string directory)
    {
        if (File.Exists(Path.Combine(directory, "swarmd.dll")))
        {
            throw new PackageException(
                StatusCode.FailedPrecondition,
                $"this manager runs a development build, whose programs need the .NET runtime, from {directory}: other machines cannot be "
                + "given it. Build the programs with ./run --build and start the manager from bin/");
        }

        if (Names.FirstOrDefault(name => !File.Exists(Path.Combine(directory, name))) is { } missing)
        {
            throw new PackageException(
                StatusCode.FailedPrecondition,
                $"{missing} is missing in {directory}, where this manager's swarmd is, so other machines cannot be given its programs. Put "
                + $"{string.Join(", ", Names)} of one build into that folder");
        }

        // An upgrade has put other programs there. This process would give them the version that it has itself.
        if (new FileInfo("/proc/self/exe").LinkTarget?.EndsWith(" (deleted)", StringComparison.Ordinal) == true)
        {
            throw new PackageException(
                StatusCode.FailedPrecondition,
                $"the programs in {directory} were replaced since this manager started; restart it, and other machines get the new ones");
        }
    }
}

using System.Buffers.Binary;
using System.Formats.Tar;
using System.IO.Compression;
using Grpc.Core;

namespace Skep.Node.Packages;

/// <summary>Looks into a file that is said to be a package of Skep.</summary>
internal static class PackageContent
{
    /// <summary>More than the programs of any build have, unpacked.</summary>
    private const long MaxDecompressedBytes = 2L * 1024 * 1024 * 1024;

    private const int ElfHeaderBytes = 20;

    private static ReadOnlySpan<byte> Gzip => [0x1f, 0x8b];

    private static ReadOnlySpan<byte> Deb => "!<arch>\ndebian-binary"u8;

    /// <summary>Checks the file to its end.</summary>
    /// <returns>The architecture of its programs as <c>uname -m</c> names it; empty where the file does not show it.</returns>
    /// <exception cref="PackageException">It is no package of Skep.</exception>
    public static async Task<string> CheckAsync(FileStream file, CancellationToken ct)
    {
        byte[] start = new byte[Deb.Length];
        int read = await file.ReadAtLeastAsync(start, start.Length, throwOnEndOfStream: false, ct);
        file.Position = 0;
        if (start.AsSpan(0, read).StartsWith(Gzip))
        {
            return await CheckArchiveAsync(file, ct);
        }

        if (!start.AsSpan().SequenceEqual(Deb))
        {
            throw Refused("it is neither a .tar.gz nor a .deb");
        }

        CheckDeb(file);
        return "";
    }

    private static async Task<string> CheckArchiveAsync(Stream file, CancellationToken ct)
    {
        // Else a file whose end is missing would pass. .NET reads this switch once, and nothing else in this process unpacks before.
        AppContext.SetSwitch("System.IO.Compression.UseStrictValidation", true);
        string? architecture = null;
        var missing = OwnBinaries.Names.ToHashSet(StringComparer.Ordinal);
        long unpacked = 0;
        try
        {
            await using var plain = new GZipStream(file, CompressionMode.Decompress, leaveOpen: true);
            await using var archive = new TarReader(plain, leaveOpen: true);
            while (await archive.GetNextEntryAsync(copyData: false, ct) is { } entry)
            {
                if ((unpacked += entry.Length) > MaxDecompressedBytes)
                {
                    throw Refused($"it unpacks to more than {MaxDecompressedBytes >> 20} MiB");
                }

                string[] path = entry.Name.Split('/');
                if (entry.DataStream is { } data && path is [.., "bin", var name] && missing.Remove(name) && name == "swarmd")
                {
                    architecture = await ArchitectureAsync(data, ct);
                }
            }

            // What follows the archive's end belongs to the file, whose checksum comes last.
            await plain.CopyToAsync(Stream.Null, ct);
        }
        catch (Exception e) when (e is InvalidDataException or EndOfStreamException or FormatException)
        {
            throw Refused($"the archive is damaged or cut off ({e.Message})");
        }

        return missing.Count == 0 ? architecture!
            : throw Refused($"it has no {string.Join(" and no ", missing.Order(StringComparer.Ordinal))} in a folder bin");
    }

    // The header of an ELF file names its machine in byte 18 (elf.h).
    private static async Task<string> ArchitectureAsync(Stream program, CancellationToken ct)
    {
        byte[] header = new byte[ElfHeaderBytes];
        int read = await program.ReadAtLeastAsync(header, header.Length, throwOnEndOfStream: false, ct);
        if (read < header.Length || !header.AsSpan().StartsWith("\u007fELF"u8))
        {
            throw Refused("its swarmd is no program of Linux");
        }

        return BinaryPrimitives.ReadUInt16LittleEndian(header.AsSpan(18)) switch
        {
            62 => "x86_64",
            183 => "aarch64",
            _ => "",
        };
    }

    // What is in the members is dpkg's to check.
    private static void CheckDeb(FileStream file)
    {
        try
        {
            if (DebMember.All(file) is [_, var control, var data, ..] && control.Name.StartsWith("control.tar", StringComparison.Ordinal)
                && data.Name.StartsWith("data.tar", StringComparison.Ordinal))
            {
                return;
            }
        }
        catch (InvalidDataException)
        {
            // It is told the same way.
        }

        throw Refused("the .deb is damaged or cut off");
    }

    private static PackageException Refused(string why) => new(
        StatusCode.InvalidArgument, $"this is no package of Skep: {why}. Give the .tar.gz or .deb of a release");
}

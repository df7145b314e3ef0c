using System.Buffers.Binary;
using System.Formats.Tar;
using System.IO.Compression;
using Grpc.Core;

namespace Skep.Node.Packages;

/// <summary>Validates an uploaded package.</summary>
internal static class PackageContent
{
    /// <summary>More than the uncompressed binaries of any build.</summary>
    private const long MaxDecompressedBytes = 2L * 1024 * 1024 * 1024;

    private const int ElfHeaderBytes = 20;

    private static ReadOnlySpan<byte> Gzip => [0x1f, 0x8b];

    private static ReadOnlySpan<byte> Deb => "!<arch>\ndebian-binary"u8;

    /// <summary>Checks the file to its end.</summary>
    /// <returns>The architecture of its binaries as <c>uname -m</c> names it; empty where the file does not show it.</returns>
    /// <exception cref="PackageException">It is not a Skep package.</exception>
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
        // Otherwise a truncated file would pass. .NET reads this switch once, and nothing in this process decompresses earlier.
        AppContext.SetSwitch("System.IO.Compression.UseStrictValidation", true);
        string? architecture = null;
        var missing = OwnBinaries.Names.ToHashSet(StringComparer.Ordinal);
        long extracted = 0;
        try
        {
            await using var plain = new GZipStream(file, CompressionMode.Decompress, leaveOpen: true);
            await using var archive = new TarReader(plain, leaveOpen: true);
            while (await archive.GetNextEntryAsync(copyData: false, ct) is { } entry)
            {
                if ((extracted += entry.Length) > MaxDecompressedBytes)
                {
                    throw Refused($"its extracted size exceeds {MaxDecompressedBytes >> 20} MiB");
                }

                string[] path = entry.Name.Split('/');
                if (entry.DataStream is { } data && path is [.., "bin", var name] && missing.Remove(name) && name == "swarmd")
                {
                    architecture = await ArchitectureAsync(data, ct);
                }
            }

            // Read past the end of the archive, because the checksum comes last.
            await plain.CopyToAsync(Stream.Null, ct);
        }
        catch (Exception e) when (e is InvalidDataException or EndOfStreamException or FormatException)
        {
            throw Refused($"the archive is corrupt or truncated ({e.Message})");
        }

        return missing.Count == 0 ? architecture!
            : throw Refused($"it has no {string.Join(" and no ", missing.Order(StringComparer.Ordinal))} in a bin directory");
    }

    // The header of an ELF file names its machine in byte 18 (elf.h).
    private static async Task<string> ArchitectureAsync(Stream program, CancellationToken ct)
    {
        byte[] header = new byte[ElfHeaderBytes];
        int read = await program.ReadAtLeastAsync(header, header.Length, throwOnEndOfStream: false, ct);
        if (read < header.Length || !header.AsSpan().StartsWith("\u007fELF"u8))
        {
            throw Refused("its swarmd is not a Linux binary");
        }

        return BinaryPrimitives.ReadUInt16LittleEndian(header.AsSpan(18)) switch
        {
            62 => "x86_64",
            183 => "aarch64",
            _ => "",
        };
    }

    // dpkg validates the members' content.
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
            // Reported like any other corruption.
        }

        throw Refused("the .deb is corrupt or truncated");
    }

    private static PackageException Refused(string why) => new(
        StatusCode.InvalidArgument, $"not a Skep package: {why}. Use the .tar.gz or .deb of a release");
}

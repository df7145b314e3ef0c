using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using Grpc.Core;
using Skep.Api;
using Skep.Node.Packages;
using Skep.V1;

namespace Skep.Node.Tests.Packages;

/// <summary>What a node packs, keeps and refuses.</summary>
public sealed class Packages_of_a_node : IDisposable
{
    // What the start of a program for x86-64 looks like (elf.h).
    private static readonly byte[] Program = [0x7f, .. "ELF"u8, .. new byte[14], 62, 0, .. "the rest"u8];

    private readonly string _directory = Directory.CreateTempSubdirectory("skep-packages-").FullName;

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    private string Kept => Path.Combine(_directory, "packages");

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task The_same_programs_give_the_same_package_on_every_machine()
    {
        StoredPackage one = await StoreOf(Programs("one", DateTime.UnixEpoch.AddYears(40))).OwnAsync(Cancelled);
        byte[] first = await File.ReadAllBytesAsync(one.Path, Cancelled);
        StoredPackage two = await StoreOf(Programs("two", DateTime.UnixEpoch.AddYears(50))).OwnAsync(Cancelled);

        Assert.Equal(one.Description, two.Description);
        Assert.Equal(first, await File.ReadAllBytesAsync(two.Path, Cancelled));
        Assert.Equal(Convert.ToHexStringLower(SHA256.HashData(first)), one.Description.Digest);
        Assert.Equal((first.Length, SkepMark.Version, "x86_64"), (
            one.Description.SizeBytes, one.Description.Version, one.Description.Architecture));
    }

    [Fact]
    public async Task A_package_unpacks_to_one_folder_with_the_programs()
    {
        StoredPackage own = await StoreOf(Programs("one", DateTime.UnixEpoch)).OwnAsync(Cancelled);
        string to = Directory.CreateDirectory(Path.Combine(_directory, "to")).FullName;
        await using var plain = new GZipStream(File.OpenRead(own.Path), CompressionMode.Decompress);
        await TarFile.ExtractToDirectoryAsync(plain, to, overwriteFiles: false, Cancelled);

        Assert.Equal(
            ["skep", "skep/bin", "skep/bin/swarmctl", "skep/bin/swarmd", "skep/bin/swarmd-supervisor"],
            Directory.GetFileSystemEntries(to, "*", SearchOption.AllDirectories).Select(p => Path.GetRelativePath(to, p)).Order());
        Assert.True(File.GetUnixFileMode(Path.Combine(to, "skep/bin/swarmd")).HasFlag(UnixFileMode.OtherExecute));
    }

    [Fact]
    public async Task Own_programs_are_found_by_their_digest_also_after_their_file_has_gone()
    {
        PackageStore store = StoreOf(Programs("one", DateTime.UnixEpoch));
        string digest = (await store.OwnAsync(Cancelled)).Description.Digest;
        Directory.Delete(Kept, recursive: true);

        Assert.True(File.Exists((await store.FindAsync(digest, Cancelled))?.Path));
        Assert.Null(await store.FindAsync(new string('0', 64), Cancelled));
        Assert.Null(await store.FindAsync("../swarm-node.key", Cancelled));
    }

    [Fact]
    public async Task A_development_build_is_not_given_away()
    {
        string programs = Programs("one", DateTime.UnixEpoch);
        await File.WriteAllTextAsync(Path.Combine(programs, "swarmd.dll"), "", Cancelled);

        PackageException refused = await Assert.ThrowsAsync<PackageException>(() => StoreOf(programs).OwnAsync(Cancelled));

        Assert.Equal(StatusCode.FailedPrecondition, refused.Code);
        Assert.Contains("./run --build", refused.Message, StringComparison.Ordinal);
        Assert.Null(await StoreOf(programs).FindAsync(new string('0', 64), Cancelled));
    }

    [Fact]
    public async Task Only_the_three_newest_packages_stay()
    {
        PackageStore store = StoreOf("nowhere");
        var digests = new List<string>();
        for (int i = 0; i < 5; i++)
        {
            StoredPackage kept = await AddAsync(store, Archive($"{i}"), new() { Version = $"0.{i}" });
            File.SetLastWriteTimeUtc(kept.Path, DateTime.UnixEpoch.AddDays(i));
            digests.Add(kept.Description.Digest);
        }

        List<string?> versions = [];
        foreach (string digest in digests)
        {
            versions.Add((await store.FindAsync(digest, Cancelled))?.Description.Version);
        }

        Assert.Equal([null, null, "0.2", "0.3", "0.4"], versions);
        Assert.Equal(6, Directory.GetFiles(Kept).Length);
    }

    [Fact]
    public async Task What_is_no_package_is_refused_and_leaves_nothing()
    {
        byte[] archive = Archive("");
        await RefusedAsync("hello"u8.ToArray(), new(), "neither a .tar.gz nor a .deb");
        await RefusedAsync([], new(), "neither a .tar.gz nor a .deb");
        await RefusedAsync(archive[..^20], new(), "corrupt or truncated");
        await RefusedAsync(archive[..^5], new(), "corrupt or truncated");
        await RefusedAsync(Archive("", "swarmctl", "swarmd"), new(), "no swarmd-supervisor in a bin directory");
        await RefusedAsync([.. "!<arch>\ndebian-binary   "u8, .. new byte[99]], new(), "the .deb is corrupt or truncated");
        await RefusedAsync(archive, new() { Digest = new string('0', 64) }, "the file is different");
        await RefusedAsync(archive, new() { SizeBytes = archive.Length + 1 }, "the upload was truncated");
        await RefusedAsync(archive, new() { Architecture = "aarch64" }, "binaries for x86_64, not for aarch64");
        await RefusedAsync(archive, new() { SizeBytes = PackageFile.MaxBytes + 1 }, "the limit of 512 MiB");

        Assert.Empty(Directory.GetFiles(Kept));
    }

    [Fact]
    public async Task A_package_of_Debian_is_kept()
    {
        byte[] deb =
        [
            .. "!<arch>\n"u8, .. Member("debian-binary", "2.0\n"), .. Member("control.tar.xz", "odd"), .. Member("data.tar.xz", "x"),
        ];

        StoredPackage kept = await AddAsync(StoreOf("nowhere"), deb, new() { Version = "0.2.0", Architecture = "x86_64" });

        Assert.Equal((deb.Length, "0.2.0", "x86_64"), (
            kept.Description.SizeBytes, kept.Description.Version, kept.Description.Architecture));
    }

    private async Task RefusedAsync(byte[] file, PackageDescription said, string why)
    {
        PackageException refused = await Assert.ThrowsAsync<PackageException>(
            () => AddAsync(StoreOf("nowhere"), file, said));
        Assert.Contains(why, refused.Message, StringComparison.Ordinal);
    }

    private static Task<StoredPackage> AddAsync(PackageStore store, byte[] file, PackageDescription said) =>
        store.WriteAsync(kept => kept.WriteAsync(file, Cancelled).AsTask(), said, Cancelled);

    private PackageStore StoreOf(string programs) => new(Kept, programs);

    private string Programs(string name, DateTime changed)
    {
        string directory = Directory.CreateDirectory(Path.Combine(_directory, name)).FullName;
        foreach (string program in OwnBinaries.Names)
        {
            string path = Path.Combine(directory, program);
            File.WriteAllBytes(path, Program);
            File.SetLastWriteTimeUtc(path, changed);
        }

        return directory;
    }

    private static byte[] Archive(string text, params string[] programs)
    {
        var file = new MemoryStream();
        using (var packed = new GZipStream(file, CompressionMode.Compress, leaveOpen: true))
        using (var archive = new TarWriter(packed))
        {
            foreach (string program in programs.Length > 0 ? programs : OwnBinaries.Names)
            {
                archive.WriteEntry(new PaxTarEntry(TarEntryType.RegularFile, $"skep-{text}/bin/{program}")
                {
                    DataStream = new MemoryStream(Program),
                });
            }
        }

        return file.ToArray();
    }

    private static byte[] Member(string name, string content)
    {
        string header = $"{name,-16}{0,-12}{0,-6}{0,-6}{100644,-8}{content.Length,-10}`\n{content}";
        return System.Text.Encoding.ASCII.GetBytes(header.Length % 2 == 0 ? header : header + "\n");
    }
}

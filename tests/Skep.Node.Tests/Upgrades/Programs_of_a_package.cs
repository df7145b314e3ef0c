using System.Formats.Tar;
using System.IO.Compression;
using System.Text;
using Skep.Node.Upgrades;

namespace Skep.Node.Tests.Upgrades;

public sealed class Programs_of_a_package : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("skep-programs-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData(false, "skep-0.2.0-linux-amd64/bin/")]
    [InlineData(false, "skep/bin/")]
    [InlineData(true, "./usr/bin/")]
    public async Task Are_found_in_each_kind_of_package(bool isDeb, string directory)
    {
        string package = Pack(isDeb, directory + "swarmd", directory + "swarmctl", directory + "swarmd-supervisor", "./usr/share/swarmd");

        await PackageBinaries.ExtractAsync(package, _directory, TestContext.Current.CancellationToken);

        Assert.Equal(directory + "swarmd", File.ReadAllText(Path.Combine(_directory, "swarmd")));
        Assert.True(File.GetUnixFileMode(Path.Combine(_directory, "swarmctl")).HasFlag(UnixFileMode.OtherExecute));
        Assert.Equal(isDeb, PackageBinaries.IsDeb(package));
    }

    [Fact]
    public async Task Must_all_be_there()
    {
        string package = Pack(isDeb: true, "./usr/bin/swarmd");

        InvalidDataException e = await Assert.ThrowsAsync<InvalidDataException>(
            () => PackageBinaries.ExtractAsync(package, _directory, TestContext.Current.CancellationToken));

        Assert.Equal("the package has no swarmctl and no swarmd-supervisor", e.Message);
    }

    // Each file's content is its name.
    private string Pack(bool isDeb, params string[] files)
    {
        using var packed = new MemoryStream();
        using (var plain = new GZipStream(packed, CompressionLevel.Fastest, leaveOpen: true))
        using (var archive = new TarWriter(plain))
        {
            foreach (string file in files)
            {
                using var content = new MemoryStream(Encoding.UTF8.GetBytes(file));
                archive.WriteEntry(new PaxTarEntry(TarEntryType.RegularFile, file) { DataStream = content });
            }
        }
        string path = Path.Combine(_directory, "package");
        using FileStream output = File.Create(path);
        if (isDeb)
        {
            output.Write("!<arch>\n"u8);
            // An odd length, so that the next member begins one byte later.
            Member(output, "debian-binary", "2.0\n\n"u8.ToArray());
            Member(output, "control.tar.gz", [1, 2, 3]);
            Member(output, "data.tar.gz", packed.ToArray());
        }
        else
        {
            output.Write(packed.ToArray());
        }
        return path;
    }

    private static void Member(Stream output, string name, byte[] content)
    {
        output.Write(Encoding.ASCII.GetBytes($"{name,-16}{0,-12}{0,-6}{0,-6}{"100644",-8}{content.Length,-10}`\n"));
        output.Write(content);
        if (content.Length % 2 == 1)
        {
            output.Write("\n"u8);
        }
    }
}

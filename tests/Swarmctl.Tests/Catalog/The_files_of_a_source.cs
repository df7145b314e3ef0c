using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using Swarmctl.Catalog;

namespace Swarmctl.Tests.Catalog;

public sealed class The_files_of_a_source : IDisposable
{
    private const string Compose = "copy/wiki/compose.yaml";

    private readonly string _directory = Directory.CreateTempSubdirectory("skep-source-").FullName;
    private readonly List<string> _warnings = [];

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("tar")]
    [InlineData("tar.gz")]
    [InlineData("zip")]
    public void Are_those_of_its_packages(string format) =>
        Assert.Equal([Compose, "copy/wiki/a/b"], Read(Archive(format, (Compose, 1), ("copy/logo.png", 5_000_000), ("copy/wiki/a/b", 0))));

    [Theory]
    [InlineData("tar", "../outside")]
    [InlineData("tar.gz", "/etc/outside")]
    [InlineData("zip", "copy/wiki/../../../outside")]
    [InlineData("zip", "..\\outside")]
    public void Are_refused_if_a_path_leads_outside(string format, string path) =>
        Assert.Contains("leads outside", Assert.Throws<UserException>(() => Read(Archive(format, (Compose, 1), (path, 1)))).Message);

    [Theory]
    [InlineData("tar.gz")]
    [InlineData("zip")]
    public void Are_refused_above_the_size_limit(string format) => Assert.Contains(
        "3.5 MiB", Assert.Throws<UserException>(() => Read(Archive(format, (Compose, 1), ("copy/wiki/zeros", 4_000_000)))).Message);

    [Fact]
    public void Are_refused_if_a_path_is_too_long() => Assert.Contains(
        "more than 1024 characters", Assert.Throws<UserException>(() => Read(Archive("tar", (new('a', 2000), 1)))).Message);

    [Fact]
    public void Do_not_include_the_target_of_a_link()
    {
        string package = Directory.CreateDirectory(Path.Combine(_directory, "source/wiki")).FullName;
        File.WriteAllText(Path.Combine(package, "compose.yaml"), "");
        File.WriteAllText(Path.Combine(_directory, "private"), "");
        File.CreateSymbolicLink(Path.Combine(package, "file"), "../../private");
        Directory.CreateSymbolicLink(Path.Combine(package, "directory"), _directory);

        Assert.Equal(["wiki/compose.yaml"], Read(Path.Combine(_directory, "source")));
        Assert.Equal(2, _warnings.Count);
    }

    [Fact]
    public void Must_have_the_given_digest()
    {
        string archive = Archive("tar", (Compose, 1)), digest = Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(archive)));

        Assert.Single(Read(archive, digest));
        Assert.Contains("is not the given one", Assert.Throws<UserException>(() => Read(archive, new('0', 64))).Message);
    }

    [Theory]
    [InlineData("tar")]
    [InlineData("zip")]
    public void Are_refused_if_the_archive_is_cut_off(string format)
    {
        string archive = Archive(format, (Compose, 100_000));
        File.WriteAllBytes(archive, File.ReadAllBytes(archive)[..(int)(new FileInfo(archive).Length / 2)]);

        Assert.StartsWith("cannot add", Assert.Throws<UserException>(() => Read(archive)).Message);
    }

    private string[] Read(string path, string? sha256 = null) =>
        [.. SourceReader.Read(path, sha256, _warnings.Add).Select(static file => file.Path)];

    private string Archive(string format, params (string Path, int Bytes)[] files)
    {
        string path = Path.Combine(_directory, $"source.{format}");
        using FileStream file = File.Create(path);
        if (format == "zip")
        {
            using var zip = new ZipArchive(file, ZipArchiveMode.Create);
            foreach ((string name, int bytes) in files)
            {
                using Stream content = zip.CreateEntry(name).Open();
                content.Write(new byte[bytes]);
            }
            return path;
        }
        using var tar = new TarWriter(format == "tar" ? file : new GZipStream(file, CompressionLevel.Fastest));
        foreach ((string name, int bytes) in files)
        {
            tar.WriteEntry(new PaxTarEntry(TarEntryType.RegularFile, name) { DataStream = new MemoryStream(new byte[bytes]) });
        }
        return path;
    }
}

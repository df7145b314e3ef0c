using System.Diagnostics;
using System.Formats.Tar;
using System.IO.Compression;
using Skep.Mesos;
using Skep.Offers.Launching;

namespace Skep.Offers.Tests.Frameworks;

[Needs("unzip")]
public sealed class Fetched_files : IDisposable
{
    private const int Limit = 64 * 1024;

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("skep-fetch-");

    public void Dispose() => _directory.Delete(recursive: true);

    [Theory]
    [InlineData("data")]
    [InlineData("data.gz")]
    [InlineData("-a $(b) 'c'.tar")]
    [InlineData("all.tar.gz")]
    [InlineData("ALL.ZIP")]
    public void Are_extracted_into_the_sandbox_up_to_the_limit(string name)
    {
        Assert.Equal("1000 data\n", Fetch(name, 1000));
        Assert.EndsWith($"exceeds {Limit} bytes\n", Fetch(name, 10 * Limit));
    }

    private string Fetch(string name, int bytes)
    {
        string content = _directory.CreateSubdirectory("content").FullName, source = Path.Combine(_directory.FullName, name);
        File.WriteAllBytes(Path.Combine(content, "data"), new byte[bytes]);
        using (Stream file = name.Contains(".gz") ? new GZipStream(File.Create(source), CompressionLevel.Optimal) : File.Create(source))
        {
            Action write = name.Contains(".tar") ? () => TarFile.CreateFromDirectory(content, file, includeBaseDirectory: false)
                : name.Contains(".ZIP") ? () => ZipFile.CreateFromDirectory(content, file)
                : () => file.Write(new byte[bytes]);
            write();
        }

        string[] prefix = Fetcher.PrefixFor(new() { Uris = { new FetchUri { Value = source } } }, Limit);
        using Process task = Process.Start(new ProcessStartInfo(prefix[0], [.. prefix[1..], "wc", "-c", "data"])
        {
            WorkingDirectory = _directory.CreateSubdirectory($"sandbox-{bytes}").FullName,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        return task.StandardOutput.ReadToEnd() + task.StandardError.ReadToEnd();
    }
}

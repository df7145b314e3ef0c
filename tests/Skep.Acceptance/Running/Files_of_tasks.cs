namespace Skep.Acceptance.Running;

/// <summary><c>swarmctl task cp</c> copies as docker cp does, on whichever node the task runs.</summary>
public sealed class Files_of_tasks(ThreeNodes nodes) : IClassFixture<ThreeNodes>, IAsyncDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("skep-files-").FullName;

    public async ValueTask DisposeAsync()
    {
        await nodes.TellAsync();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task Go_there_and_come_back_whole()
    {
        SkepCluster c = await nodes.GetAsync();
        (await Shell.RunAsync("chmod", ["777", _directory])).Ok.ToString();
        await c.CreateAsync(
            "files", "mkdir files; cd files; exec sleep 100000", "--workdir", _directory, "--constraint", "node.hostname==node-2");
        await c.RunsAsync("files", 1);
        string here = Path.Combine(_directory, "here"), there = Path.Combine(_directory, "files");
        Directory.CreateDirectory(Path.Combine(here, "inner"));
        byte[] content = new byte[3_000_000];
        new Random(1).NextBytes(content);
        await File.WriteAllBytesAsync(Path.Combine(here, "inner", "large"), content, TestContext.Current.CancellationToken);
        File.CreateSymbolicLink(Path.Combine(here, "link"), "inner/large");

        // Into a directory that is there, under a new name, and the other way round.
        await c.OkAsync("task", "cp", here, $"files:{there}");
        await c.OkAsync("task", "cp", $"files.1:{there}/here", Path.Combine(_directory, "back"));
        await c.OkAsync("task", "cp", Path.Combine(here, "inner", "large"), $"files:{there}/renamed");

        // What is in a directory, without the directory.
        await c.OkAsync("task", "cp", here + "/.", $"files:{there}/new");
        await c.OkAsync("task", "cp", $"files:{there}/new/.", Path.Combine(_directory, "content"));

        foreach (string copy in (string[])["files/renamed", "back/inner/large", "content/inner/large"])
        {
            Assert.Equal(content, await File.ReadAllBytesAsync(Path.Combine(_directory, copy), TestContext.Current.CancellationToken));
        }

        Assert.Equal("inner/large", new FileInfo(Path.Combine(_directory, "back", "link")).LinkTarget);
        await c.RemoveAsync("files");
    }

    [Fact]
    public async Task With_names_that_are_not_UTF8_are_kept_or_reported()
    {
        SkepCluster c = await nodes.GetAsync();
        _ = (await Shell.RunAsync("chmod", ["777", _directory])).Ok;
        await c.CreateAsync("latin", "exec sleep 100000");
        await c.RunsAsync("latin", 1);

        await Latin1Names.AreKeptOrReportedAsync(c, $"latin:{_directory}");

        _ = (await Shell.RunAsync("rm", ["-r", Path.Combine(_directory, "d")])).Ok;
        await c.RemoveAsync("latin");
    }

    [Fact]
    public async Task Say_why_they_cannot_be_copied()
    {
        SkepCluster c = await nodes.GetAsync();
        await c.CreateAsync("stuck", "exec sleep 100000", "--constraint", "node.hostname==node-3");
        await c.RunsAsync("stuck", 1);

        foreach ((string from, string to, string error) in ((string, string, string)[])
        [
            ("stuck:/no/file", _directory, "No such file"),
            ("/etc/hostname", "stuck:/no/folder/x", "/no/folder"),
            ("/no", "stuck:/tmp", "no such file or directory on this machine"),
            ("/etc/hostname", "/tmp", "neither path is in a task"),
        ])
        {
            Assert.Contains(error, (await c.CtlAsync("task", "cp", from, to)).Errors, StringComparison.Ordinal);
        }

        await c.RemoveAsync("stuck");
    }
}

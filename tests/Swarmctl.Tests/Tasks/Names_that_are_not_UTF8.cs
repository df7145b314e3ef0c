using System.Diagnostics;
using Swarmctl.Tasks;

namespace Swarmctl.Tests.Tasks;

/// <summary><c>task cp</c> names the files that it cannot copy. .NET can neither create nor delete them, so a shell does.</summary>
public sealed class Names_that_are_not_UTF8 : IDisposable
{
    private const string Valid = """
        mkdir d out; echo plain > d/plain; echo é > d/é; echo real > "d/$(printf 'a\357\277\275')"; ln -s "$(printf 'a\357\277\275')" d/to
        """;

    private const string Invalid = """
        echo 1 > "d/$(printf 'a\351')"; echo 2 > "d/$(printf 'a\350')"; ln -s "$(printf 'b\351')" d/link
        """;

    private readonly string _root = Directory.CreateTempSubdirectory("skep-names-").FullName;

    public void Dispose() => Shell("rm -r \"$PWD\"");

    [Theory]
    [InlineData("gnu")]
    [InlineData("pax")]
    [InlineData("ustar")]
    public async Task Are_reported_when_they_come_from_a_task_and_replace_no_other_file(string format)
    {
        Shell($"{Valid}; {Invalid}; tar --format={format} --sort=name -cf d.tar d");

        UserException error = await Assert.ThrowsAsync<UserException>(ExtractAsync);

        Assert.StartsWith(
            "the name or link target of 3 files is not UTF-8: d/a\uFFFD, d/a\uFFFD, d/link. All other files were copied.",
            error.Message,
            StringComparison.Ordinal);
        Assert.Equal(["a\uFFFD=real\n", "plain=plain\n", "to=real\n", "é=é\n"], Copied());
    }

    [Fact]
    public void Are_reported_before_anything_goes_to_a_task()
    {
        Shell($"{Valid}; {Invalid}");

        string error = Assert.Throws<UserException>(() => NonUtf8Names.CheckSource(Path.Combine(_root, "d"))).Message;

        Assert.StartsWith("the name or link target of 3 files is not UTF-8: ", error, StringComparison.Ordinal);
        Assert.All(["d/a\uFFFD", "d/link", "Nothing was copied"], part => Assert.Contains(part, error, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Do_not_include_names_that_really_have_the_replacement_character()
    {
        Shell($"{Valid}; tar -cf d.tar d");

        NonUtf8Names.CheckSource(Path.Combine(_root, "d"));
        await ExtractAsync();

        Assert.Equal(["a\uFFFD=real\n", "plain=plain\n", "to=real\n", "é=é\n"], Copied());
    }

    private async Task ExtractAsync()
    {
        await using FileStream archive = File.OpenRead(Path.Combine(_root, "d.tar"));
        await TaskArchive.ExtractAsync(archive, Path.Combine(_root, "out"), TestContext.Current.CancellationToken);
    }

    private IEnumerable<string> Copied() => Directory.GetFiles(Path.Combine(_root, "out", "d")).Order(StringComparer.Ordinal)
        .Select(static file => $"{Path.GetFileName(file)}={File.ReadAllText(file)}");

    private void Shell(string script)
    {
        using Process shell = Process.Start(new ProcessStartInfo("/bin/sh", ["-ec", script]) { WorkingDirectory = _root })!;
        shell.WaitForExit();
        Assert.Equal(0, shell.ExitCode);
    }
}

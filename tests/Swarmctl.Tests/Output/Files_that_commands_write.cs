using System.Diagnostics;
using System.Text;
using Skep.Linux;
using Swarmctl.Connection;
using Swarmctl.Files;
using Swarmctl.Output;

namespace Swarmctl.Tests.Output;

/// <summary>Whatever a name given to <c>-o</c> stands for, it goes on being that.</summary>
public sealed class Files_that_commands_write : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("swarmctl-output-").FullName;
    private readonly StringWriter _output = new();
    private readonly StringWriter _error = new();
    private readonly MemoryStream _standardOutput = new();

    private string File => Path.Combine(_directory, "file");

    private string Link => Path.Combine(_directory, "link");

    public void Dispose()
    {
        Directory.Delete(_directory, recursive: true);
        _output.Dispose();
        _error.Dispose();
        _standardOutput.Dispose();
    }

    [Fact]
    public void A_replaced_file_keeps_its_mode()
    {
        System.IO.File.WriteAllText(File, "older");
        System.IO.File.SetUnixFileMode(File, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupWrite);
        Assert.Equal(5, Write(File, "newer"));
        Assert.Equal("newer", System.IO.File.ReadAllText(File));
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupWrite, System.IO.File.GetUnixFileMode(File));
        Assert.Equal([File], Directory.GetFileSystemEntries(_directory));
    }

    [Fact]
    [Needs(Need.Root)]
    public void A_replaced_file_keeps_its_owner_if_the_user_may_change_owners()
    {
        System.IO.File.WriteAllText(File, "older");
        Run("chown", "12345:23456", File);
        Write(File, "newer");
        Assert.Equal((12345u, 23456u), (FileStatus.Of(File)!.Value.User, FileStatus.Of(File)!.Value.Group));
    }

    [Fact]
    public void Only_the_owner_can_read_a_new_secret_file()
    {
        Write(File, "secret");
        Assert.Equal(OutputFile.Secret, System.IO.File.GetUnixFileMode(File));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_link_is_kept_and_its_target_is_written(bool exists)
    {
        // Through a folder that is a link itself, "..": as the kernel goes, not as the words read.
        Directory.CreateDirectory(Path.Combine(_directory, "real", "inner"));
        Directory.CreateSymbolicLink(Path.Combine(_directory, "short"), Path.Combine("real", "inner"));
        System.IO.File.CreateSymbolicLink(Path.Combine(_directory, "real", "inner", "link"), "../file");
        string target = Path.Combine(_directory, "real", "file");
        if (exists)
        {
            System.IO.File.WriteAllText(target, "older");
        }
        Write(Path.Combine(_directory, "short", "link"), "newer");
        Assert.Equal("newer", System.IO.File.ReadAllText(target));
        Assert.Equal("../file", new FileInfo(Path.Combine(_directory, "short", "link")).LinkTarget);
        Assert.False(System.IO.File.Exists(File));
    }

    [Fact]
    public void A_link_to_a_device_stays_and_the_device_takes_what_is_written()
    {
        System.IO.File.CreateSymbolicLink(Link, "/dev/null");
        Assert.Equal(3, Write(Link, "abc", replace: false));
        Assert.Equal("/dev/null", new FileInfo(Link).LinkTarget);
    }

    [Fact]
    public async Task A_pipe_stays_and_its_reader_gets_all()
    {
        Run("mkfifo", File);
        Task<string> reader = Task.Run(() => System.IO.File.ReadAllText(File));
        await Task.Run(() => Write(File, "through", replace: false)).WaitAsync(TimeSpan.FromSeconds(60));
        Assert.Equal("through", await reader.WaitAsync(TimeSpan.FromSeconds(60)));
        Assert.NotEqual(FileType.Regular, FileStatus.Of(File)!.Value.Type);
    }

    [Theory]
    [InlineData("-")]
    [InlineData("/dev/stdout")]
    [InlineData("/dev/fd/1")]
    public void What_goes_to_standard_output_is_not_mixed_with_what_the_command_says(string name)
    {
        CommandEnvironment around = Around();
        OutputFile.Write(name, OutputFile.Secret, replace: false, around, static s => s.Write("sketch"u8));
        around.Output.Write("words");
        Assert.Equal(("sketch", "", "words"), (Encoding.UTF8.GetString(_standardOutput.ToArray()), _output.ToString(), _error.ToString()));
    }

    [Fact]
    public void An_interrupted_write_keeps_the_previous_file()
    {
        System.IO.File.WriteAllText(File, "older");
        UserException refused = Assert.Throws<UserException>(
            () => OutputFile.Write(File, OutputFile.Secret, replace: true, Around(), static s =>
            {
                s.Write("half"u8);
                throw new IOException("the disk is full");
            }));
        Assert.Equal($"{File} cannot be written: the disk is full", refused.Message);
        Assert.Equal("older", System.IO.File.ReadAllText(File));
        Assert.Equal([File], Directory.GetFileSystemEntries(_directory));
    }

    [Fact]
    public void A_file_is_replaced_only_on_request()
    {
        System.IO.File.WriteAllText(File, "older");
        Assert.Contains(
            "already exists", Assert.Throws<UserException>(() => Write(File, "newer", replace: false)).Message, StringComparison.Ordinal);
        Assert.Contains("is a directory", Assert.Throws<UserException>(() => Write(_directory, "newer")).Message, StringComparison.Ordinal);
        System.IO.File.CreateSymbolicLink(Link, Link);
        Assert.Contains("links", Assert.Throws<UserException>(() => Write(Link, "newer")).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_capture_is_written_into_the_file_that_is_there()
    {
        System.IO.File.WriteAllText(File, "something older and longer");
        System.IO.File.SetUnixFileMode(File, OutputFile.Secret);
        System.IO.File.CreateSymbolicLink(Link, "file");
        using (Stream stream = OutputFile.OpenForStreaming(Link, Around()))
        {
            stream.Write("frames"u8);
        }
        Assert.Equal("frames", System.IO.File.ReadAllText(File));
        Assert.Equal(OutputFile.Secret, System.IO.File.GetUnixFileMode(File));
        Assert.Equal("file", new FileInfo(Link).LinkTarget);
    }

    private static void Run(string program, params string[] args)
    {
        using var process = Process.Start(program, args);
        process.WaitForExit();
        Assert.Equal(0, process.ExitCode);
    }

    private CommandEnvironment Around() => new() { Output = _output, Error = _error, KeyOutput = () => _standardOutput };

    private long Write(string path, string text, bool replace = true) =>
        OutputFile.Write(path, OutputFile.Secret, replace, Around(), stream => stream.Write(Encoding.UTF8.GetBytes(text)));
}

using Google.Protobuf.WellKnownTypes;
using Skep.Api.Backups;
using Skep.V1;
using Swarmctl.Connection;
using Swarmctl.Tests.Support;

namespace Swarmctl.Tests.Commands;

/// <summary><c>cluster backup</c>: a file that is there whole or not at all.</summary>
public sealed class ClusterBackupTests : IAsyncLifetime
{
    private readonly FakeManager _manager = new();
    private readonly string _directory = Directory.CreateTempSubdirectory("swarmctl-backup-").FullName;
    private readonly byte[] _content = Content();

    private string File => Path.Combine(_directory, "cluster.skep");

    private string PassphraseFile => Path.Combine(_directory, "passphrase");

    public async ValueTask InitializeAsync()
    {
        await _manager.StartAsync();
        _manager.Managers.Pieces.AddRange([_content[..100], _content[100..]]);
        await System.IO.File.WriteAllTextAsync(PassphraseFile, "correct horse\n");
    }

    public async ValueTask DisposeAsync()
    {
        await _manager.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task The_file_contains_the_managers_backup_and_only_its_owner_can_read_it()
    {
        CommandResult result = await _manager.RunAsync("cluster", "backup", File, "--passphrase-file", PassphraseFile);

        Assert.Equal(
            $"{File}: cluster qernf2v2gp1dsbpi9qaw1b0sh at index 4711, {_content.Length} bytes, encrypted with the cluster's unlock key\n",
            result.Succeeds().Output);
        Assert.Equal(_content, await System.IO.File.ReadAllBytesAsync(File));
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, System.IO.File.GetUnixFileMode(File));
        Assert.Equal(("correct horse", false), (_manager.Managers.Asked!.Passphrase, _manager.Managers.Asked.UnlockKey));
        Assert.Equal([File, PassphraseFile], Directory.EnumerateFiles(_directory).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task A_backup_can_be_encrypted_with_the_unlock_key()
    {
        (await _manager.RunAsync("cluster", "backup", File, "--with-unlock-key")).Succeeds();
        Assert.Equal(("", true), (_manager.Managers.Asked!.Passphrase, _manager.Managers.Asked.UnlockKey));
    }

    [Fact]
    public async Task An_interrupted_backup_leaves_the_previous_file_unchanged()
    {
        _manager.Managers.BackupFails = "this manager lost the lead";
        (await _manager.RunAsync("cluster", "backup", File, "--with-unlock-key")).Fails("this manager lost the lead");
        Assert.Equal([PassphraseFile], Directory.EnumerateFiles(_directory));

        await System.IO.File.WriteAllTextAsync(File, "older");
        (await _manager.RunAsync("cluster", "backup", File, "--with-unlock-key", "--force")).Fails("this manager lost the lead");
        Assert.Equal("older", await System.IO.File.ReadAllTextAsync(File));
    }

    [Fact]
    public async Task An_existing_file_is_replaced_only_with_force()
    {
        await System.IO.File.WriteAllTextAsync(File, "older");
        (await _manager.RunAsync(
            "cluster", "backup", File, "--with-unlock-key"))
            .Fails($"{File} already exists; specify another file, or overwrite it with --force");
        Assert.Null(_manager.Managers.Asked);

        (await _manager.RunAsync("cluster", "backup", File, "--with-unlock-key", "--force")).Succeeds();
        Assert.Equal(_content, await System.IO.File.ReadAllBytesAsync(File));
    }

    [Fact]
    public async Task A_backup_can_be_written_through_a_link_or_into_a_pipe()
    {
        string link = Path.Combine(_directory, "latest");
        System.IO.File.CreateSymbolicLink(link, "cluster.skep");
        (await _manager.RunAsync("cluster", "backup", link, "--with-unlock-key")).Succeeds();
        Assert.Equal("cluster.skep", new FileInfo(link).LinkTarget);
        Assert.Equal(_content, await System.IO.File.ReadAllBytesAsync(File));

        System.IO.File.Delete(link);
        System.IO.File.CreateSymbolicLink(link, "/dev/null");
        string said = (await _manager.RunAsync("cluster", "backup", link, "--with-unlock-key")).Succeeds().Output;
        Assert.Contains($"at index 4711, {_content.Length} bytes", said, StringComparison.Ordinal);
        Assert.Equal("/dev/null", new FileInfo(link).LinkTarget);
    }

    [Fact]
    public async Task An_unusable_passphrase_is_reported_before_the_manager_is_called()
    {
        await System.IO.File.WriteAllTextAsync(PassphraseFile, "short\n");
        (await _manager.RunAsync(
            "cluster",
            "backup",
            File,
            "--passphrase-file",
            PassphraseFile)).Fails("the passphrase has 5 characters; use at least 8");
        (await _manager.RunAsync(
            "cluster",
            "backup",
            File,
            "--passphrase-file",
            PassphraseFile,
            "--with-unlock-key"))
                .Fails("a backup is encrypted with a passphrase or with the unlock key: specify --passphrase-file or --with-unlock-key");
        (await _manager.RunAsync("cluster", "backup", _directory, "--with-unlock-key")).Fails(
            $"{_directory} is a directory; specify a file in it");
        Assert.Null(_manager.Managers.Asked);
        Assert.StartsWith("Error: file missing", (await _manager.RunAsync("cluster", "backup")).Errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("correct horse", "correct horse", null)]
    [InlineData("correct horse", "correct house", "the two passphrases differ; try again")]
    [InlineData(null, null, "there is no terminal to prompt for a passphrase; specify --passphrase-file or --with-unlock-key")]
    public async Task A_passphrase_is_asked_for_twice_on_a_terminal(string? first, string? second, string? error)
    {
        var typed = new Queue<string?>([first, second]);
        using var errors = new StringWriter();
        using var output = new StringWriter();
        var around = new CommandEnvironment
        {
            Output = output,
            Error = errors,
            Time = _manager.Clock,
            IsTerminal = () => false,
            AskSecret = _ => typed.Dequeue(),
        };

        int exit = await CommandTree.RunAsync(["--socket", _manager.Socket, "cluster", "backup", File], around).WaitAsync(
            TimeSpan.FromSeconds(60));

        Assert.Equal(
            error is null ? (0, "", first) : (255, $"Error: {error}\n", null),
            (exit, errors.ToString(), _manager.Managers.Asked?.Passphrase));
    }

    [Fact]
    public async Task The_header_of_a_backup_is_shown_without_key_and_manager()
    {
        await System.IO.File.WriteAllBytesAsync(File, _content);
        string shown = (await _manager.RunAsync("cluster", "backup", "--inspect", File)).Succeeds().Output;
        GoldenFile.Matches("cluster-backup-inspect", shown.Replace(File, "cluster.skep", StringComparison.Ordinal));
        Assert.Contains(
            "\"index\": \"4711\"",
            (await _manager.RunAsync("cluster", "backup", "--inspect", File, "--format", "json")).Succeeds().Output,
            StringComparison.Ordinal);

        await System.IO.File.WriteAllBytesAsync(File, _content[..^1]);
        (await _manager.RunAsync("cluster", "backup", "--inspect", File)).Fails(
            $"{File}: this backup is corrupt: it is truncated; use another copy, or an older backup");

        _content[30] ^= 1;
        await System.IO.File.WriteAllBytesAsync(File, _content);
        (await _manager.RunAsync("cluster", "backup", "--inspect", File)).Fails(
            $"{File}: this backup is corrupt: its header was changed; use another copy, or an older backup");
    }

    [Fact]
    public async Task A_leader_whose_release_leaves_out_znodes_gets_a_warning()
    {
        _manager.Managers.Pieces.Clear();
        _manager.Managers.Pieces.Add(Content("0.2.0"));
        CommandResult result = await _manager.RunAsync("cluster", "backup", File, "--with-unlock-key");
        Assert.Equal(
            (0, "Warning: the leader runs Skep 0.2.0, whose backups do not include coordination's znodes\n"),
            (result.ExitCode, result.Errors));
    }

    private static byte[] Content(string version = "0.3.0")
    {
        using var file = new MemoryStream();
        var about = new BackupHeader
        {
            ClusterId = "qernf2v2gp1dsbpi9qaw1b0sh",
            Index = 4711,
            Term = 3,
            CreatedAt = Timestamp.FromDateTimeOffset(RedisCluster.Start.AddHours(-3)),
            SkepVersion = version,
            NodeId = "v8v9zkajvhc273lqnkomel4qa",
        };
        using var writer = BackupEncryptingStream.Create(file, about, BackupSecret.UnlockKey(new byte[32]));
        writer.Write(new byte[1000]);
        writer.Complete();
        return file.ToArray();
    }
}

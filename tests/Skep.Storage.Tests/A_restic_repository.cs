using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.Time.Testing;
using Skep.Storage.Restic;
using Skep.Storage.Trees;
using Skep.V1;

namespace Skep.Storage.Tests;

/// <summary>Each run of restic derives a key, which is slow, so each test follows one repository through several steps.</summary>
[Needs("restic")]
public sealed class A_restic_repository : Scratch
{
    [Fact]
    public async Task Restores_a_volume_exactly_and_only_from_sound_data_with_the_right_passphrase()
    {
        Shell(Source.Data, Everything);
        await Repository().OpenAsync(default);
        string id = await VerifyAsync(Repository().BackUpAsync(Source, default));
        Target.Stage(0);

        await Repository(cluster: "new").FetchAsync("", isDump: false, Target, default);

        Assert.Equal(Describe(Source.Data), Describe(Target.StagedTree));
        var earlier = new FakeTimeProvider(TimeProvider.System.GetUtcNow().AddDays(-1));
        await FailsAsync("so a clock was wrong", Repository(time: earlier).FetchAsync("", isDump: false, Target, default));
        await FailsAsync("wrong passphrase", Repository(passphrase: "another one").OpenAsync(default));

        Shell(Root, "echo corrupt | dd of=$(ls -S repository/data/*/* | head -n 1) bs=1 seek=100000 conv=notrunc");
        Target.Stage(0);
        await FailsAsync("verification failed", Repository().VerifyAsync(id, default));
        await FailsAsync("restic restore failed", Repository().FetchAsync(id[..8], isDump: false, Target, default));
    }

    [Fact]
    public async Task That_hangs_is_given_up_long_before_the_timeout()
    {
        // Opening a pipe waits for a writer, as a read from a dead NFS server waits.
        Shell(Root, "mkfifo passphrase");
        string[] arguments = ["snapshots", "--no-cache", "--password-file", $"{Root}/passphrase"];
        var command = new ResticCommand(new() { Location = $"{Root}/repository" }, arguments, TimeSpan.FromDays(1), TimeProvider.System)
        {
            IdleTimeout = TimeSpan.FromMilliseconds(200),
        };

        await FailsAsync("made no progress for 200ms", command.RunAsync(default));
    }

    [Fact]
    public async Task Restores_a_host_directory_as_a_volume_both_from_its_copy_and_from_itself()
    {
        var directory = VolumeDirectory.OfHostPath(Directory.CreateDirectory($"{Root}/-files").FullName);
        Shell(directory.Data, Everything);
        var sender = new TreeSender(directory.Data, 0, TimeProvider.System);
        directory.Stage(0);
        await LocalTreeCopy.RunAsync(sender, directory.StagedTree, default);
        Shell(directory.Data, "echo 12345 > late; rm fifo");
        Assert.Equal(6, await LocalTreeCopy.RunAsync(sender, directory.StagedTree, default));
        await Repository().OpenAsync(default);

        foreach (bool fromCopy in (bool[])[true, false])
        {
            string id = await VerifyAsync(Repository().BackUpAsync(directory, default, fromCopy));
            Target.Stage(0);
            await Repository().FetchAsync(id, isDump: false, Target, default);

            Assert.Equal(Describe(directory.Data), Describe(Target.StagedTree));
        }
    }

    [Fact]
    public async Task Does_not_verify_a_snapshot_with_a_corrupt_directory()
    {
        Shell(Source.Data, "echo text > file");
        await Repository().OpenAsync(default);
        string id = (await Repository().BackUpAsync(Source, default)).Snapshots[0].Id;

        // The larger pack has the directories, the innermost first.
        Shell(Root, "echo corrupt | dd of=$(ls -S repository/data/*/* | head -n 1) bs=1 seek=40 conv=notrunc");

        await FailsAsync("verification failed", Repository().VerifyAsync(id, default));
    }

    [Fact]
    public async Task Counts_only_verified_snapshots_and_prunes_only_those_of_its_own_cluster()
    {
        await Repository().OpenAsync(default);
        string foreign = await VerifyAsync(DumpAsync(1, cluster: "lost"));
        await VerifyAsync(DumpAsync(2));
        string latest = await VerifyAsync(DumpAsync(3));
        await DumpAsync(4);
        await FailsAsync("pg_dump failed", Repository().BackUpAsync(static (_, _) => throw new IOException("pg_dump failed"), default));

        Target.Stage(0);
        await Repository().FetchAsync("", isDump: true, Target, default);
        await Repository().PruneAsync(latest, keep: 1, default);

        Assert.Equal([3], await File.ReadAllBytesAsync(Target.StagedDump));
        Assert.Equal(
            new[] { foreign, latest }.Order(), Directory.GetFiles($"{Root}/repository/snapshots").Select(Path.GetFileName).Order());
    }

    [Fact]
    public async Task Keeps_the_last_snapshot_with_the_records_of_a_topic_that_was_emptied()
    {
        await Repository().OpenAsync(default);
        List<string> ids = [];
        foreach (string[] topics in (string[][])[["orders", "clicks"], ["orders", "clicks"], ["clicks"], ["clicks"]])
        {
            ids.Add((await Repository().VerifyAsync((await DumpAsync(1)).Snapshots[0].Id, default, topics: topics)).Id);
        }

        await Repository().PruneAsync(ids[3], keep: 1, default);

        Assert.Equal([ids[1], ids[3]], (await Repository().ListAsync(default)).Select(static snapshot => snapshot.Id));
    }

    [Fact]
    public async Task Refuses_to_fetch_a_snapshot_that_would_fill_the_disk()
    {
        await Repository().OpenAsync(default);
        await Repository().VerifyAsync((await DumpAsync(1)).Snapshots[0].Id, default, sizeBytes: 1UL << 60);
        Target.Stage(0);

        await FailsAsync("not enough disk space", Repository().FetchAsync("", isDump: true, Target, default));

        Assert.False(File.Exists(Target.StagedDump));
    }

    [Fact]
    public async Task Dates_a_snapshot_with_the_time_of_its_data()
    {
        var moment = new Timestamp { Seconds = 1_700_000_000 };
        await Repository().OpenAsync(default);

        await VerifyAsync(Repository().BackUpAsync(static (input, ct) => input.WriteAsync([1], 0, 1, ct), default, moment));

        Assert.Equal(moment, Assert.Single(await Repository().ListAsync(default)).CreatedAt);
    }

    [Fact]
    public async Task Is_verified_beside_a_reader_and_with_attributes_that_tar_cannot_express()
    {
        Shell(Source.Data, """echo > file; setfattr -n user.a=b -v c file; ln -s "$(printf 'caf\351')" latin""");
        await Repository().OpenAsync(default);
        VolumeStepResult made = await Repository().BackUpAsync(Source, default);
        Assert.Contains("link latin is not UTF-8", Assert.Single(made.Warnings), StringComparison.Ordinal);

        // This backup holds a lock until its input ends, which is when the verification begins to wait.
        var time = new WaitObserver();
        var hasLock = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task other = Repository("other").BackUpAsync(HoldLockAsync, default);
        await hasLock.Task;
        BackupSnapshot verified = await Repository(time: time).VerifyAsync(made.Snapshots[0].Id, default, sizeBytes: 42);
        await other;

        Assert.Equal(42UL, verified.SizeBytes);

        async Task HoldLockAsync(Stream input, CancellationToken ct)
        {
            // More than a pipe holds, so restic has begun to read.
            await input.WriteAsync(new byte[2 << 20], ct);
            hasLock.SetResult();
            await time.ShortWait.Task.WaitAsync(TimeSpan.FromMinutes(1), ct);
        }
    }

    [Fact]
    public async Task Keeps_no_lock_of_a_backup_that_was_canceled_or_whose_source_failed()
    {
        await Repository().OpenAsync(default);
        using var leadership = new CancellationTokenSource();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => BackUpAsync(LoseLeadershipAsync, leadership.Token));
        await FailsAsync("pg_dump failed", BackUpAsync(static () => throw new IOException("pg_dump failed"), default));

        Assert.Empty(Directory.GetFiles($"{Root}/repository/locks"));
        Assert.Empty(Directory.GetFiles($"{Root}/repository/snapshots"));

        async Task LoseLeadershipAsync()
        {
            await leadership.CancelAsync();
            leadership.Token.ThrowIfCancellationRequested();
        }

        // It writes more than a pipe holds, so restic has its lock by then.
        Task BackUpAsync(Func<Task> interrupt, CancellationToken ct) => Repository().BackUpAsync(
            async (input, token) =>
            {
                await input.WriteAsync(new byte[2 << 20], token);
                await interrupt();
            },
            ct);
    }

    [Fact]
    public async Task Is_verified_although_a_lock_has_become_stale_since_it_was_opened()
    {
        await Repository().OpenAsync(default);
        string id = (await DumpAsync(1)).Snapshots[0].Id;
        Shell(Root, """
            mkfifo input
            RESTIC_PASSWORD='correct horse' restic backup --repo repository --no-cache --quiet --stdin <input &
            exec 3>input
            head -c 2097152 /dev/zero >&3
            kill -9 $!
            wait $! || true
            """);
        Assert.Single(Directory.GetFiles($"{Root}/repository/locks"));

        await Repository().VerifyAsync(id, default).WaitAsync(TimeSpan.FromMinutes(5));
    }

    [Fact]
    public async Task Is_not_created_again_after_it_has_vanished_with_its_snapshots()
    {
        await FailsAsync("has vanished", Repository().OpenAsync(default, mustExist: true));

        Assert.False(Directory.Exists($"{Root}/repository"));
    }

    [Fact]
    public Task Is_not_created_below_a_missing_mount() => FailsAsync(
        "does not exist; create or mount it",
        new ResticRepository(new() { Location = $"{Root}/nfs/volume" }, "own", null, TimeProvider.System).OpenAsync(default));

    private static async Task FailsAsync(string reason, Task task) =>
        Assert.Contains(reason, (await Assert.ThrowsAnyAsync<IOException>(() => task)).Message, StringComparison.Ordinal);

    private ResticRepository Repository(string cluster = "own", string passphrase = "correct horse", TimeProvider? time = null) =>
        new(new() { Location = $"{Root}/repository", Passphrase = passphrase }, cluster, $"{Root}/cache", time ?? TimeProvider.System);

    private Task<VolumeStepResult> DumpAsync(byte content, string cluster = "own") =>
        Repository(cluster).BackUpAsync((input, ct) => input.WriteAsync([content], 0, 1, ct), default);

    private async Task<string> VerifyAsync(Task<VolumeStepResult> backup) =>
        (await Repository().VerifyAsync((await backup).Snapshots[0].Id, default)).Id;

    // Timeouts are long, so a short timer is the pause before a retry.
    private sealed class WaitObserver : TimeProvider
    {
        public TaskCompletionSource ShortWait { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            if (dueTime > TimeSpan.Zero && dueTime < TimeSpan.FromSeconds(3))
            {
                ShortWait.TrySetResult();
            }
            return base.CreateTimer(callback, state, dueTime, period);
        }
    }
}

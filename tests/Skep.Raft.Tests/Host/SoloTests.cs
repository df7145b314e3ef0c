using System.Text;
using Skep.Linux;
using Skep.Raft.Log;
using Skep.Raft.Tests.Log;
using Skep.Simulation;

namespace Skep.Raft.Tests.Host;

public sealed class SoloTests : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly TemporaryDirectory _directory = new();

    private SoloOptions Options => AppendingChild.Options(_directory.Log);

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task Commands_come_back_in_order_with_their_indexes()
    {
        var first = new CommandList();
        await using (Solo group = await Solo.OpenAsync(Options, first))
        {
            foreach (string text in new[] { "one", "two", "three" })
            {
                await ProposeAsync(group, text);
            }
        }

        var second = new CommandList();
        await using Solo again = await Solo.OpenAsync(Options, second);
        Assert.Equal(["one", "two", "three"], second.Commands.Select(c => c.Command));
        Assert.Equal(first.Commands, second.Commands);
    }

    [Fact]
    public async Task A_command_is_applied_before_its_proposal_returns()
    {
        var list = new CommandList();
        await using Solo group = await Solo.OpenAsync(Options, list);
        ulong index = await ProposeAsync(group, "x");
        Assert.Equal((index, "x"), Assert.Single(list.Commands));
    }

    [Fact]
    public async Task Each_start_is_a_new_term_with_an_entry_and_a_vote_of_its_own()
    {
        for (ulong start = 1; start <= 3; start++)
        {
            await using Solo group = await Solo.OpenAsync(Options, new CommandList());
            Assert.Equal(start + 1, group.Metrics.Term);
            Assert.Equal(start + 1, group.Metrics.LastIndex);
            Assert.Equal([new RaftMember(7, "")], group.Configuration.Voters);
        }

        using var log = LogEngine.Open(new PosixDisk(_directory.Log), TestKeys.Options());
        HardState hard = log.Read(1, static g => g.HardState);
        Assert.Equal((4UL, 7UL), (hard.Term, hard.Vote));
        Assert.Equal(
            [RecordType.Configuration, RecordType.NoOp, RecordType.NoOp, RecordType.NoOp],
            Journal.Entries(log, 1, 1, 4).Select(e => e.Type));
    }

    [Fact]
    public async Task Many_callers_share_syncs()
    {
        var list = new CommandList();
        await using Solo group = await Solo.OpenAsync(Options, list);
        long before = group.Metrics.Syncs;
        ulong[] indexes = await Task.WhenAll(Enumerable.Range(0, 500).Select(i => ProposeAsync(group, $"c{i}")));
        Assert.Equal(500, indexes.Distinct().Count());
        Assert.Equal(list.Commands.Select(c => c.Index), indexes.Order());
        Assert.InRange(group.Metrics.Syncs - before, 1, 400);
    }

    [Fact]
    public async Task After_so_many_entries_a_snapshot_is_taken_and_the_log_shortened()
    {
        SoloOptions options = Options with { SnapshotEveryEntries = 100, KeepEntries = 10, SegmentSizeBytes = 16 * 1024 };
        var list = new CommandList();
        ulong last = 0;
        await using (Solo group = await Solo.OpenAsync(options, list))
        {
            for (int i = 0; i < 1_000 || group.Metrics.SnapshotIndex < 900; i++)
            {
                last = await ProposeAsync(group, $"command {i}");
                Assert.True(i < 100_000, "no snapshot of the first 900 entries after 100,000");
            }

            Assert.InRange(group.Metrics.Segments, 1, 8);
        }

        var again = new CommandList();
        await using Solo reopened = await Solo.OpenAsync(options, again);
        Assert.True(again.RestoredFrom >= 900);
        Assert.Equal(list.Commands, again.Commands);
        Assert.Equal(last, again.Commands[^1].Index);
        Assert.Single(Directory.GetFiles(_directory.Log, "*.snap"));
    }

    [Fact]
    public async Task After_a_snapshot_that_was_asked_for_a_start_reads_nothing_before_it_from_the_log()
    {
        ulong last;
        await using (Solo group = await Solo.OpenAsync(Options, new CommandList()))
        {
            last = await ProposeAsync(group, "command");
            Assert.True(await group.Group.TakeSnapshotAsync());
        }

        var again = new CommandList();
        await using Solo reopened = await Solo.OpenAsync(Options, again);
        Assert.Equal(last, again.RestoredFrom);
    }

    [Fact]
    public async Task After_so_many_bytes_a_snapshot_is_taken_and_another_after_as_many_again_however_few_entries_they_are()
    {
        SoloOptions options = Options with { SnapshotEverySizeBytes = 8 * 1024 };
        var list = new CommandList();
        await using Solo group = await Solo.OpenAsync(options, list);
        for (ulong seen = 0, taken = 0; taken < 3;)
        {
            await group.Group.ProposeAsync(new byte[1024]);
            Assert.True(list.Commands.Count < 1_000, $"{taken} snapshots after 1,000 KiB of commands");
            if (group.Metrics.SnapshotIndex is var now && now != seen)
            {
                (seen, taken) = (now, taken + 1);
            }
        }
    }

    [Theory]
    [InlineData(40, 1)]
    [InlineData(4, 0)]
    public async Task A_start_that_has_read_much_again_takes_a_snapshot_so_that_the_next_one_does_not(int commands, int snapshots)
    {
        await using (Solo group = await Solo.OpenAsync(Options, new CommandList()))
        {
            for (int i = 0; i < commands; i++)
            {
                await group.Group.ProposeAsync(new byte[1024]);
            }
        }

        var list = new CommandList();
        await using Solo again = await Solo.OpenAsync(Options with { SnapshotEverySizeBytes = 128 * 1024 }, list);
        await ProposeAsync(again, "one more");
        Assert.Equal(snapshots, list.SnapshotsCaptured);
    }

    [Fact]
    public async Task A_group_that_is_quiet_does_not_keep_the_log_of_a_busy_one()
    {
        const int SnapshotEverySizeBytes = 64 * 1024;
        SoloOptions options = Options with { SegmentSizeBytes = 16 * 1024, SnapshotEverySizeBytes = SnapshotEverySizeBytes };
        var quiet = new CommandList();
        await using Solo group = await Solo.OpenAsync(options, quiet);
        await ProposeAsync(group, "once");

        ReplicaGroup busy = await group.OpenGroupAsync(
            new ReplicaGroupOptions { GroupId = 2, BootstrapMembers = [options.Member], SnapshotEverySizeBytes = SnapshotEverySizeBytes },
            new CommandList());
        await busy.WaitForAsync(static s => s.IsReady).WaitAsync(Timeout);
        for (int i = 0; quiet.SnapshotsCaptured < 1 || group.Metrics.Segments > 12; i++)
        {
            Assert.True(
                i < 10_000,
                $"{group.Metrics.Segments} files of 16 KiB after {i} KiB of commands, and {quiet.SnapshotsCaptured} "
                + "snapshots of the quiet group");
            await busy.ProposeAsync(new byte[1024]);
        }
    }

    [Fact]
    public async Task Commands_continue_while_a_snapshot_is_written()
    {
        var hold = new TaskCompletionSource();
        var list = new CommandList { HoldSnapshots = hold };
        await using Solo group = await Solo.OpenAsync(Options with { SnapshotEveryEntries = 5 }, list);
        for (int i = 0; i < 50; i++)
        {
            await ProposeAsync(group, $"command {i}").WaitAsync(Timeout);
        }

        Assert.Equal(1, list.SnapshotsCaptured);
        Assert.Equal(0UL, group.Metrics.SnapshotIndex);
        hold.SetResult();
    }

    [Fact]
    public async Task A_directory_that_is_open_is_refused_naming_the_holder()
    {
        await using Solo group = await Solo.OpenAsync(Options, new CommandList());
        LogLockedException refused = await Assert.ThrowsAsync<LogLockedException>(() => Solo.OpenAsync(Options, new CommandList()));
        Assert.Contains($"process {Environment.ProcessId}", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Files_are_for_their_owner_alone()
    {
        await using Solo group = await Solo.OpenAsync(Options, new CommandList());
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute, File.GetUnixFileMode(_directory.Log));
        Assert.All(
            Directory.GetFiles(_directory.Log), f => Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(f)));
    }

    [Fact]
    public async Task Another_data_key_is_refused_as_such()
    {
        await (await Solo.OpenAsync(Options, new CommandList())).DisposeAsync();
        await Assert.ThrowsAsync<WrongDataKeyException>(
            () => Solo.OpenAsync(Options with { DataKey = TestKeys.OtherDataKey }, new CommandList()));
    }

    [Fact]
    public async Task A_state_machine_that_fails_stops_the_group()
    {
        await using Solo group = await Solo.OpenAsync(Options, new FailingMachine());
        await Assert.ThrowsAsync<ProposalLostException>(() => ProposeAsync(group, "x").WaitAsync(Timeout));
        await Assert.ThrowsAsync<InvalidDataException>(() => group.Completion.WaitAsync(Timeout));
        await Assert.ThrowsAsync<InvalidDataException>(
            () => group.Group.WaitForAsync(static s => !s.IsReady && s.Term == 0).WaitAsync(Timeout));
        Assert.Equal(
            (ReplicaRole.Follower, false, 0UL), (group.Group.Status.Role, group.Group.Status.IsReady, group.Group.Status.LeaderId));
        await Assert.ThrowsAsync<InvalidDataException>(() => ProposeAsync(group, "y").WaitAsync(Timeout));
    }

    [Fact]
    public async Task Empty_and_oversized_commands_and_closed_groups_are_refused()
    {
        Solo group = await Solo.OpenAsync(Options, new CommandList());
        await Assert.ThrowsAsync<ArgumentException>(() => ProposeAsync(group, ""));
        await Assert.ThrowsAsync<ArgumentException>(() => group.ProposeAsync(new byte[(4 * 1024 * 1024) + 1]));
        Task<ReplicaStatus> waiting = group.Group.WaitForAsync(static s => s.Term == 0);
        await group.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => waiting.WaitAsync(Timeout));
        await Assert.ThrowsAsync<ObjectDisposedException>(() => ProposeAsync(group, "late"));
        await group.Completion.WaitAsync(Timeout);
    }

    private static Task<ulong> ProposeAsync(Solo group, string text) => group.ProposeAsync(Encoding.ASCII.GetBytes(text));

    private sealed class FailingMachine : IStateMachine
    {
        public void Apply(ulong index, ReadOnlyMemory<byte> command) => throw new InvalidDataException("cannot apply");

        public Func<Stream, CancellationToken, Task> CaptureSnapshot() => static (_, _) => Task.CompletedTask;

        public Task RestoreSnapshotAsync(ulong index, Stream snapshot, CancellationToken ct) => Task.CompletedTask;
    }
}

using System.Collections.Concurrent;
using System.Text;
using Skep.Raft;
using Skep.Store.Durability;
using Skep.Store.Groups;
using Skep.Store.Members;

namespace Skep.Store.Tests.Durability;

/// <summary>A service's group in the managers' log.</summary>
public sealed class ServiceGroupTests : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly TemporaryDirectory _directory = new();

    private LogOptions Options => new(_directory.Path);

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task Who_founds_the_stores_group_founds_it_and_finds_it_again()
    {
        await using (Opened store = await Opened.AsLeaderAsync(Options))
        {
            await ProposeAsync(store, new Said(), "before");
        }

        await using Opened again = await Opened.AsLeaderAsync(Options);
        var said = new Said();
        await ProposeAsync(again, said, "after");
        Assert.Equal(["before", "after"], said.Words);
    }

    [Fact]
    public async Task The_founder_of_a_directory_without_it_founds_it_at_its_next_start()
    {
        await using (Opened store = await Opened.AsLeaderAsync(Options))
        {
            await store.Store.UpdateAsync(tx => tx.Create(Services.Make("a")), Cancelled);
        }

        await using Opened again = await Opened.AsLeaderAsync(Options);
        await ProposeAsync(again, new Said(), "first");
    }

    [Fact]
    public async Task One_that_is_alone_and_founded_nothing_founds_it_too()
    {
        await (await Opened.AsLeaderAsync(Options)).DisposeAsync();
        await using Opened again = await Opened.AsLeaderAsync(Options with { Founds = false });
        await ProposeAsync(again, new Said(), "first");
    }

    [Fact]
    public async Task One_that_joins_waits_for_a_leader()
    {
        await using Opened store = await Opened.Async(Options with { Founds = false });
        ServiceGroup group = await store.Groups.OpenAsync(Plan(new Said()), Cancelled);
        Assert.Empty(group.Members.View.Members);
    }

    [Fact]
    public async Task One_that_the_first_release_does_not_know_begins_at_a_lone_manager_which_finds_it_again()
    {
        await using (Opened store = await Opened.AsLeaderAsync(Options))
        {
            Assert.False(store.Groups.HasBegun(3));
            await ProposeAsync(store, new Said(), "before", group: 3);
        }

        await using Opened again = await Opened.AsLeaderAsync(Options);
        Assert.True(again.Groups.HasBegun(3));
        var said = new Said();
        await ProposeAsync(again, said, "after", group: 3);
        Assert.Equal(["before", "after"], said.Words);
    }

    [Fact]
    public async Task One_whose_founders_are_all_lost_begins_anew_at_the_manager_that_goes_on_alone()
    {
        await using (Opened store = await Opened.AsLeaderAsync(Options))
        {
            ClusterMember[] lost = [new(7, "10.0.0.7:4242", MemberKind.Voter), new(8, "10.0.0.8:4242", MemberKind.Voter)];
            await store.Store.UpdateAsync(tx => GroupBootstrap.Note(3, lost, tx), Cancelled);
        }

        await using Opened again = await Opened.AsLeaderAsync(Options);
        await ProposeAsync(again, new Said(), "first", group: 3);
    }

    [Fact]
    public async Task The_data_key_is_changed_in_all_of_the_log()
    {
        byte[] key = [.. Enumerable.Range(100, 32).Select(static i => (byte)i)];
        await using (Opened store = await Opened.AsLeaderAsync(Options))
        {
            ReplicaGroup group = await ProposeAsync(store, new Said(), "before");
            await store.Store.UpdateAsync(tx => tx.Create(Services.Make("a")), Cancelled);
            await store.Log.RotateDataKeyAsync(key, Cancelled).WaitAsync(Timeout, Cancelled);
            await group.ProposeAsync("between"u8.ToArray(), Cancelled);
        }

        await using Opened again = await Opened.AsLeaderAsync(Options with { DataKey = key });
        var said = new Said();
        await ProposeAsync(again, said, "after");
        Assert.Equal(["before", "between", "after"], said.Words);
    }

    private static async Task<ReplicaGroup> ProposeAsync(Opened store, Said said, string word, ulong group = 2)
    {
        ServiceGroup opened = await store.Groups.OpenAsync(Plan(said, group), Cancelled);
        await opened.Members.WaitForAsync(static v => v.IsLeading, Cancelled).WaitAsync(Timeout, Cancelled);
        Assert.Equal(store.Log.Member.Id, Assert.Single(opened.Members.View.Members).Id);
        await opened.Group.ProposeAsync(Encoding.ASCII.GetBytes(word), Cancelled).WaitAsync(Timeout, Cancelled);
        return opened.Group;
    }

    private static ServiceGroupPlan Plan(Said said, ulong group = 2) => new("said", new ReplicaGroupOptions { GroupId = group }, said);

    private sealed class Said : IStateMachine
    {
        public ConcurrentQueue<string> Words { get; } = new();

        public void Apply(ulong index, ReadOnlyMemory<byte> command) => Words.Enqueue(Encoding.ASCII.GetString(command.Span));

        public Func<Stream, CancellationToken, Task> CaptureSnapshot()
        {
            byte[] all = Encoding.ASCII.GetBytes(string.Join(' ', Words));
            return async (output, ct) => await output.WriteAsync(all, ct);
        }

        public async Task RestoreSnapshotAsync(ulong index, Stream snapshot, CancellationToken ct)
        {
            using var reader = new StreamReader(snapshot, leaveOpen: true);
            Words.Clear();
            foreach (string word in (await reader.ReadToEndAsync(ct)).Split(' '))
            {
                Words.Enqueue(word);
            }
        }
    }
}

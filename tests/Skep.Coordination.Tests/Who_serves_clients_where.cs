using System.Runtime.CompilerServices;
using System.Text;
using Skep.Coordination.Replication;
using Skep.Coordination.Serving;
using Skep.Coordination.Tree;
using Skep.Jute;

namespace Skep.Coordination.Tests;

/// <summary>What clients find at getConfig's node.</summary>
public sealed class Who_serves_clients_where
{
    private const string First = "server.1=10.0.0.1:4242:0:participant";
    private const string Second = "server.2=[fd00::2]:4242:0:observer";

    [Theory]
    [InlineData("of itself it tells what is so", "", "10.0.0.1:4242", "10.0.0.1:2181", First + ";10.0.0.1:2181\n" + Second)]
    [InlineData(
        "of others what was told",
        First + ";old\n" + Second + ";[fd00::2]:2181",
        "10.0.0.1:4242",
        "10.0.0.1:2181",
        First + ";10.0.0.1:2181\n" + Second + ";[fd00::2]:2181")]
    [InlineData(
        "also where they had another number",
        "server.7=[fd00::2]:4242:0:participant;[fd00::2]:2181",
        "10.0.0.1:4242",
        null,
        First + "\n" + Second + ";[fd00::2]:2181")]
    [InlineData("who serves nobody any more says so", First + ";10.0.0.1:2181\n" + Second, "10.0.0.1:4242", null, First + "\n" + Second)]
    [InlineData("who is in no group says nothing", "", "", "10.0.0.1:2181", First + "\n" + Second)]
    public void Each_member_says_it_of_itself(string what, string told, string own, string? client, string expected) =>
        Assert.Equal((what, expected), (what, Ensemble.Format(First + "\n" + Second, told, own, client)));

    [Fact]
    public void The_leader_says_who_there_is_and_another_member_only_where_it_serves()
    {
        var group = new FakeGroup(static o => o with { ClientAddress = static () => "10.0.0.1:2181" })
        {
            GroupStatus = new GroupStatus(1, 1, Leads: true, 2),
            Members = First + "\n" + Second,
            OwnAddress = "10.0.0.1:4242",
        };
        group.Tick(0);
        Assert.StartsWith($"{First};10.0.0.1:2181\n{Second}\nversion=", Told(group), StringComparison.Ordinal);

        // It follows now, and has not heard of the second one's leaving yet.
        group.GroupStatus = new GroupStatus(2, 2, Leads: false, 2);
        group.OwnAddress = "[fd00::2]:4242";
        group.Members = First;
        group.Tick(200);
        Assert.StartsWith($"{First};10.0.0.1:2181\n{Second};10.0.0.1:2181\nversion=", Told(group), StringComparison.Ordinal);

        group.Tick(400);
        Assert.Empty(group.Commands);
    }

    [Fact]
    public void What_was_lost_on_its_way_is_told_again()
    {
        var group = new FakeGroup(static o => o with { ClientAddress = static () => "10.0.0.1:2181" })
        {
            GroupStatus = new GroupStatus(1, 1, Leads: true, 1),
            Members = First,
            OwnAddress = "10.0.0.1:4242",
        };
        group.Tick(0);
        group.Commands.Clear();
        group.Tick(200);
        Assert.Empty(group.Commands);

        group.Tick(800);
        Assert.StartsWith($"{First};10.0.0.1:2181\nversion=", Told(group), StringComparison.Ordinal);
    }

    [Fact]
    public void A_read_before_this_members_own_address_is_there_is_served_once_it_is()
    {
        var group = new FakeGroup(static o => o with { ClientAddress = static () => "10.0.0.1:2181" })
        {
            GroupStatus = new GroupStatus(1, 1, Leads: true, 1),
            OwnAddress = "10.0.0.1:4242",
        };
        Connection client = group.Connect();
        group.Ask(client, 1, OpCode.GetData, new PathWatchRequest("/zookeeper/config", false));
        group.Ask(client, 2, OpCode.GetData, new PathWatchRequest("/", false));
        Assert.Empty(group.Read(client));

        group.Members = First;
        group.Tick(200);
        group.ApplyAll();
        List<(ReplyHeader Header, byte[] Body)> answers = group.ReadWhole(client);
        Assert.Equal([1, 2], answers.Select(static a => a.Header.Xid));
        Assert.StartsWith($"{First};10.0.0.1:2181\nversion=", DataIn(answers[0].Body), StringComparison.Ordinal);

        group.Ask(client, 3, OpCode.GetData, new PathWatchRequest("/zookeeper/config", false));
        Assert.Equal([3], group.Read(client).Select(static h => h.Xid));
    }

    [Fact]
    public void Who_asks_where_no_address_is_agreed_on_is_told_after_five_seconds_what_is_known()
    {
        var group = new FakeGroup(static o => o with { ClientAddress = static () => "10.0.0.1:2181" })
        {
            GroupStatus = new GroupStatus(2, 1, Leads: false, 3),
            OwnAddress = "10.0.0.1:4242",
        };
        group.Tick(0);
        Connection client = group.Connect(timeoutMs: 40_000);
        group.Ask(client, 1, OpCode.GetData, new PathWatchRequest("/zookeeper/config", false));
        group.Tick(4_900);
        Assert.Empty(group.Read(client));
        group.Tick(100);
        (ReplyHeader header, byte[] body) = Assert.Single(group.ReadWhole(client));
        Assert.Equal((1, 0, ""), (header.Xid, header.Err, DataIn(body)));
    }

    [Fact]
    public void Who_has_gone_meanwhile_is_not_kept()
    {
        var group = new FakeGroup(static o => o with { ClientAddress = static () => "10.0.0.1:2181" })
        {
            GroupStatus = new GroupStatus(2, 1, Leads: false, 3),
            OwnAddress = "10.0.0.1:4242",
        };
        group.Tick(0);
        WeakReference gone = AskAndLeave(group);
        group.Tick(200);
        GC.Collect();
        Assert.False(gone.IsAlive);
        Assert.Equal(0, group.Member.Look(static v => v.Connections.Count));
    }

    // By itself, or the test would hold what it looks for.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference AskAndLeave(FakeGroup group)
    {
        Connection client = group.Connect();
        group.Ask(client, 1, OpCode.GetData, new PathWatchRequest("/zookeeper/config", false));
        group.Member.Detach(client);
        return new WeakReference(client);
    }

    [Fact]
    public void An_address_that_is_known_later_is_told_at_once()
    {
        string? address = null;
        var group = new FakeGroup(o => o with { ClientAddress = () => address })
        {
            GroupStatus = new GroupStatus(1, 1, Leads: true, 1),
            Members = First,
            OwnAddress = "10.0.0.1:4242",
        };
        group.Tick(0);
        Assert.StartsWith($"{First}\nversion=", Told(group), StringComparison.Ordinal);
        address = "10.0.0.1:2181";
        group.Tick(200);
        Assert.StartsWith($"{First};10.0.0.1:2181\nversion=", Told(group), StringComparison.Ordinal);
    }

    private static string DataIn(byte[] answer)
    {
        var reader = new JuteReader(answer);
        return Encoding.UTF8.GetString(GetDataResponse.Read(ref reader).Data.GetValueOrDefault().Span);
    }

    private static string Told(FakeGroup group)
    {
        group.ApplyAll();
        return group.Member.Look(static v =>
        {
            v.Tree.GetData(Caller.Own, "/zookeeper/config", out GetDataResponse answer);
            return Encoding.UTF8.GetString(answer.Data.GetValueOrDefault().Span);
        });
    }
}

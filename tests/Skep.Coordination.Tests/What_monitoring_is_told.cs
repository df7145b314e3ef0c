using System.Globalization;
using System.Text;
using Skep.Coordination.Replication;
using Skep.Coordination.Serving;

namespace Skep.Coordination.Tests;

/// <summary>The response to <c>mntr</c>: checks take an ensemble for broken whose leader has too few followers, or does not tell.</summary>
public sealed class What_monitoring_is_told
{
    private static readonly string[] OfTheLeader =
        [
            "zk_followers",
            "zk_leader_uptime",
            "zk_learners",
            "zk_pending_syncs",
            "zk_synced_followers",
            "zk_synced_non_voting_followers",
            "zk_synced_observers",
        ];

    private readonly FakeGroup _group = new(static o => o with { Words = new HashSet<string> { "mntr" } });

    [Fact]
    public void A_leader_tells_of_those_that_follow_it()
    {
        _group.GroupStatus = new GroupStatus(1, 1, Leads: true, 3);
        _group.Learners = new Learners(Connected: 3, SyncedFollowers: 2, SyncedObservers: 1);
        _group.Tick(1_000);
        _group.Ask(_group.Connect(), 1, Jute.OpCode.Sync, new Jute.PathRequest("/"));
        _group.Tick(500);

        Dictionary<string, string> told = Ask();
        Assert.Equal(("leader", "leading - broadcast"), (told["zk_server_state"], told["zk_peer_state"]));
        Assert.Equal(
            ("3", "3", "3", "2", "1"),
            (told["zk_quorum_size"], told["zk_learners"], told["zk_followers"], told["zk_synced_followers"], told["zk_synced_observers"]));
        Assert.Equal(("1", "1500", "500"), (told["zk_pending_syncs"], told["zk_uptime"], told["zk_leader_uptime"]));
    }

    [Fact]
    public void A_follower_leaves_to_the_leader_what_is_the_leaders()
    {
        _group.GroupStatus = new GroupStatus(2, 1, Leads: false, 3);
        _group.Tick(0);
        Dictionary<string, string> told = Ask();
        Assert.Equal(("follower", "following - broadcast"), (told["zk_server_state"], told["zk_peer_state"]));
        Assert.Empty(told.Keys.Intersect(OfTheLeader));

        _group.GroupStatus = new GroupStatus(0, 2, Leads: false, 3, LeadersLost: 1);
        _group.Tick(200);
        Assert.Equal(("looking", "1"), (Ask()["zk_peer_state"], Ask()["zk_looking_count"]));
    }

    [Fact]
    public void Who_is_alone_tells_of_no_ensemble()
    {
        _group.GroupStatus = new GroupStatus(1, 1, Leads: true, 1);
        _group.Tick(0);
        Assert.Empty(Ask().Keys.Intersect([.. OfTheLeader, "zk_peer_state"]));
    }

    [Fact]
    public void Everybody_tells_how_many_files_are_open_and_may_be()
    {
        Dictionary<string, string> told = Ask();
        long open = long.Parse(told["zk_open_file_descriptor_count"], CultureInfo.InvariantCulture);
        Assert.InRange(open, 3, long.Parse(told["zk_max_file_descriptor_count"], CultureInfo.InvariantCulture));
    }

    private Dictionary<string, string> Ask()
    {
        Connection client = _group.Accept();
        _group.Send(client, "mntr"u8.ToArray());
        (byte[] buffer, int length) = _group.Member.TakeOutput(client);
        return Encoding.ASCII.GetString(buffer, 0, length).Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(static l => l.Split('\t')).ToDictionary(static l => l[0], static l => l[1]);
    }
}

using Skep.Raft.Transport;

namespace Skep.Raft.Tests.Transport;

/// <summary>Where a member looks for the others, and in which order.</summary>
public sealed class PeerAddressesTests
{
    private readonly List<IReadOnlyList<RaftMember>> _saved = [];

    [Fact]
    public void A_member_is_looked_for_where_it_was_met_last_then_where_the_log_says_then_where_others_met_it_and_at_the_hints_last()
    {
        PeerAddresses addresses = Known([new(2, "remembered")], "hint");
        Assert.Equal(["remembered", "hint"], addresses.Of(2, 0));

        addresses.Configure(1, [new(1, "own"), new(2, "log"), new(3, "three")]);
        Assert.True(addresses.Hear(2, "told"));
        addresses.See(2, "met");
        Assert.Equal(["met", "remembered", "log", "told", "hint"], addresses.Of(2, 0));
        Assert.Equal(["three", "hint"], addresses.Of(3, 0));
    }

    [Fact]
    public void Only_the_two_latest_of_a_kind_are_kept()
    {
        PeerAddresses addresses = Known([]);
        foreach (string address in (string[])["a", "b", "c", "b"])
        {
            addresses.See(2, address);
            addresses.Hear(2, "told-" + address);
        }

        Assert.Equal(["b", "c", "told-c", "told-b"], addresses.Of(2, 0));
    }

    [Fact]
    public void What_others_tell_never_takes_the_place_of_what_was_seen()
    {
        PeerAddresses addresses = Known([]);
        addresses.See(2, "met");
        for (int i = 0; i < 100; i++)
        {
            addresses.Hear(2, $"lie-{i}");
        }

        Assert.Equal("met", addresses.Of(2, 0)[0]);
        Assert.Equal(3, addresses.Of(2, 0).Count);
    }

    [Fact]
    public void This_member_is_never_looked_for_nor_anybody_at_its_own_address()
    {
        PeerAddresses addresses = Known([], "own");
        addresses.Configure(1, [new(2, "own")]);
        Assert.False(addresses.Hear(2, "own"));
        Assert.Equal(Sighting.Known, addresses.See(1, "elsewhere"));
        Assert.Empty(addresses.Of(2, 0));
        Assert.Empty(addresses.Of(1, 0));
    }

    [Fact]
    public void A_hint_that_led_to_somebody_else_rests_for_that_member_alone_and_is_tried_again_later()
    {
        PeerAddresses addresses = Known([], "hint");
        addresses.Miss(2, "hint", nowMs: 1_000);
        Assert.Empty(addresses.Of(2, 15_999));
        Assert.Equal(["hint"], addresses.Of(3, 1_001));
        Assert.Equal(["hint"], addresses.Of(2, 16_000));
    }

    [Fact]
    public void It_is_news_that_a_member_is_found_and_more_so_that_it_is_somewhere_else()
    {
        PeerAddresses addresses = Known([new(2, "log")]);
        Assert.Equal(Sighting.News, addresses.See(2, "log"));
        Assert.Equal(Sighting.Known, addresses.See(2, "log"));
        Assert.Equal(Sighting.Elsewhere, addresses.See(2, "new"));
    }

    [Fact]
    public void A_new_address_in_the_log_is_reason_to_look_there()
    {
        PeerAddresses addresses = Known([]);
        Assert.Equal([2ul, 3ul], addresses.Configure(1, [new(1, "own"), new(2, "two"), new(3, "three")]));
        Assert.Empty(addresses.Configure(2, [new(1, "own"), new(2, "two"), new(3, "three")]));
        Assert.Equal([3ul], addresses.Configure(1, [new(1, "own"), new(2, "two"), new(3, "moved")]));
    }

    [Fact]
    public void Others_are_told_of_members_that_were_met_since_the_start_and_not_of_what_was_remembered_or_told()
    {
        PeerAddresses addresses = Known([new(2, "remembered")]);
        addresses.Configure(1, [new(1, "own"), new(2, "two"), new(3, "three"), new(4, "four")]);
        addresses.Hear(3, "told");
        addresses.See(4, "met");
        addresses.See(5, "a stranger's");
        Assert.Equal([new(1, "own"), new RaftMember(4, "met")], addresses.ToShare());
    }

    [Fact]
    public void A_name_that_others_would_end_the_stream_for_is_dialled_and_not_told()
    {
        string[] hints = ["münchen.example:4242", new string('a', 300) + ":4242"];
        foreach (string hint in hints)
        {
            PeerAddresses addresses = Known([], hint);
            addresses.Configure(1, [new(1, "own"), new(2, "two")]);
            addresses.See(2, hint);
            Assert.Equal([hint, "two"], addresses.Of(2, 0));
            Assert.Equal([new(1, "own")], addresses.ToShare());
        }
    }

    [Fact]
    public void What_is_seen_is_saved_when_it_changes_without_those_who_belong_to_no_group()
    {
        PeerAddresses addresses = Known([new(9, "left long ago")]);
        addresses.Configure(1, [new(1, "own"), new(2, "two")]);
        addresses.See(2, "two");
        addresses.See(2, "two");
        addresses.See(2, "moved");
        Assert.Equal([[new(2, "two")], [new(2, "moved"), new(2, "two")]], _saved);
    }

    [Fact]
    public void Strangers_are_forgotten_beyond_a_bound_and_members_never()
    {
        PeerAddresses addresses = Known([]);
        addresses.Configure(1, [new(1, "own"), new(2, "")]);
        addresses.See(2, "member");
        for (ulong i = 0ul; i < 1_000; i++)
        {
            addresses.See(100 + i, "stranger");
        }

        Assert.Equal(["member"], addresses.Of(2, 0));
        Assert.Equal(PeerAddresses.MaxStrangers, Enumerable.Range(100, 1_000).Count(i => addresses.Of((ulong)i, 0).Count > 0));
        Assert.Equal(["stranger"], addresses.Of(1_099, 0));
    }

    private PeerAddresses Known(IReadOnlyList<RaftMember> seen, params string[] hints) =>
        new(new RaftMember(1, "own"), new KnownAddresses { Seen = seen, Hints = hints, OnSeen = _saved.Add });
}

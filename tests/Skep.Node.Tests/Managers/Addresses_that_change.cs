using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Skep.Identity.Files;
using Skep.Node.Addresses;
using Skep.Node.Managers;
using Skep.Node.StateFiles;
using Skep.Raft;

namespace Skep.Node.Tests.Managers;

/// <summary>What a manager makes of its own address, and keeps of the others'.</summary>
public sealed class Addresses_that_change : IDisposable
{
    private static readonly InterfaceAddress Lease = new("eth0", IPAddress.Parse("10.0.0.5"));
    private static readonly InterfaceAddress NewLease = new("eth0", IPAddress.Parse("10.0.0.9"));
    private static readonly InterfaceAddress Containers = new("docker0", IPAddress.Parse("172.17.0.1"));
    private static readonly InterfaceAddress Loopback = new("", IPAddress.Loopback);

    private readonly StateDirectory _state = new(Directory.CreateTempSubdirectory("skep-addresses-").FullName);

    private string FilePath => Path.Combine(_state.Root, "manager-addresses");

    [Fact]
    public void The_machines_address_is_kept_for_as_long_as_the_machine_has_it()
    {
        Assert.Equal(Lease, LocalAddress.Choose(null, [Lease, Containers]));
        Assert.Equal(Lease, LocalAddress.Choose(Lease, [Containers, Lease]));
        InterfaceAddress bridged = Lease with { Interface = "br0" };
        Assert.Equal(bridged, LocalAddress.Choose(Lease, [NewLease, bridged]));
    }

    [Fact]
    public void Between_two_leases_no_other_interfaces_address_is_taken()
    {
        Assert.Equal(Lease, LocalAddress.Choose(Lease, [Containers]));
        Assert.Equal(Lease, LocalAddress.Choose(Lease, []));
        Assert.Equal(NewLease, LocalAddress.Choose(Lease, [Containers, NewLease]));
    }

    [Fact]
    public void A_machine_that_had_no_address_at_the_start_takes_its_first()
    {
        Assert.Equal(Loopback, LocalAddress.Choose(null, []));
        Assert.Equal(Lease, LocalAddress.Choose(Loopback, [Lease, Containers]));
    }

    [Fact]
    public void Who_waits_for_a_change_is_told_of_each()
    {
        string next = "10.0.0.5:4242";
        using var own = new OwnAddress(() => next, NullLogger<OwnAddress>.Instance);
        CancellationToken moved = own.Moved;
        own.Refresh();
        Assert.False(moved.IsCancellationRequested);

        next = "10.0.0.9:4242";
        own.Refresh();
        Assert.True(moved.IsCancellationRequested);
        Assert.False(own.Moved.IsCancellationRequested);
        Assert.Equal(next, own.Current);
    }

    [Fact]
    public async Task Where_others_were_met_is_there_at_the_next_start_as_it_was_saved_last()
    {
        MemberAddressFile file = File();
        Assert.Empty(file.Load());
        for (ulong i = 1; i <= 20; i++)
        {
            file.Save([new(i, "10.0.0.1:4242"), new(ulong.MaxValue, "manager.example:4242")]);
        }
        await file.Saved;
        Assert.Equal([new RaftMember(20, "10.0.0.1:4242"), new RaftMember(ulong.MaxValue, "manager.example:4242")], File().Load());
    }

    [Theory]
    [InlineData("")]
    [InlineData("{")]
    [InlineData("null")]
    [InlineData("""{"version":2,"members":[]}""")]
    [InlineData("""{"version":1,"members":[{"id":"x","addr":"10.0.0.1:4242"}]}""")]
    [InlineData("""{"version":1,"members":[null]}""")]
    public async Task A_file_that_cannot_be_used_is_as_good_as_none_and_written_anew(string content)
    {
        System.IO.File.WriteAllText(FilePath, content);
        MemberAddressFile file = File();
        Assert.Empty(file.Load());
        file.Save([new(2, "10.0.0.2:4242")]);
        await file.Saved;
        Assert.Single(File().Load());
    }

    [Fact]
    public void Who_hears_no_leader_asks_each_manager_in_turn_and_who_hears_one_asks_it_each_other_time()
    {
        Assert.Equal(
            ["a", "b", "self", "a"],
            Enumerable.Range(0, 4).Select(static turn => GroupJoining.Pick(["a", "b"], "self", hearsLeader: false, turn)));
        Assert.Equal(
            ["self", "a", "self", "b", "self", "self"],
            Enumerable.Range(0, 6).Select(static turn => GroupJoining.Pick(["a", "b"], "self", hearsLeader: true, turn)));
        Assert.Equal("self", GroupJoining.Pick([], "self", hearsLeader: false, 7));
    }

    public void Dispose() => Directory.Delete(_state.Root, recursive: true);

    private MemberAddressFile File() => new(_state, NullLogger<MemberAddressFile>.Instance);
}

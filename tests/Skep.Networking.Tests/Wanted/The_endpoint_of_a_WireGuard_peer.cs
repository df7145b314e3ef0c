using System.Net;
using Skep.Networking.Encryption;

namespace Skep.Networking.Tests.Wanted;

public sealed class The_endpoint_of_a_WireGuard_peer
{
    private static readonly IPEndPoint Advertised = IPEndPoint.Parse("192.168.1.2:4244"), Seen = IPEndPoint.Parse("192.0.2.2:4244");
    private static readonly IPEndPoint Learned = IPEndPoint.Parse("192.0.2.2:50000");
    private static readonly DateTimeOffset Start = DateTimeOffset.UnixEpoch.AddYears(50);

    private static readonly WantedPeer Peer = new("n2", "n2", "key", IPAddress.Parse("198.19.0.2"), [Advertised, Seen], IsChecked: true);
    private static readonly EncryptionPlan Plan = new(new() { Subnet = "198.19.0.0/16" }, null, [Peer], [], false, true);

    private PeerEndpoints _endpoints = new(new Dictionary<string, IPEndPoint>());

    [Fact]
    public void Moves_to_the_next_candidate_while_no_handshake_succeeds()
    {
        Assert.Equal($"{Advertised}", Change(present: null, seconds: 0));
        Assert.Null(Change(At(Advertised), seconds: 1));
        Assert.Equal($"{Seen}", Change(At(Advertised), seconds: 16));
        Assert.Equal($"{Advertised}", Change(At(Seen), seconds: 31));
    }

    [Fact]
    public void Stays_where_WireGuard_has_learned_it_also_after_a_reboot()
    {
        Assert.Null(Change(At(Learned) with { LastHandshake = Start }, seconds: 1));
        Assert.Null(Change(At(Learned) with { LastHandshake = Start }, seconds: 100));

        _endpoints = new(_endpoints.Working.ToDictionary());

        Assert.Equal($"{Learned}", Change(present: null, seconds: 200));
    }

    private static DevicePeer At(IPEndPoint endpoint) => new(endpoint, "198.19.0.2/32", LastHandshake: null, SentBytes: 0, "off");

    private string? Change(DevicePeer? present, int seconds)
    {
        var device = new DeviceState("own", 4244, present is null ? new() : new Dictionary<string, DevicePeer> { ["key"] = present });
        return _endpoints.Changes(Plan, device, static _ => true, Start.AddSeconds(seconds)).SingleOrDefault()?[3];
    }
}

using Skep.Coordination.Replication;
using Skep.Coordination.Serving;
using Skep.Jute;

namespace Skep.Coordination.Tests;

/// <summary>A line in the log for each fault: what was wrong, what was expected, how to fix it.</summary>
public sealed class Why_clients_are_rejected
{
    private const string Client = "Warning: The coordination client at 10.0.0.1:1 was rejected: ";
    private readonly FakeGroup _group = new() { GroupStatus = new GroupStatus(1, 1, Leads: true, 1) };

    [Theory]
    [InlineData(
        "160301020001000100",
        "it uses TLS, but this port is plaintext; connect without TLS, or start swarmd with --coordination-tls")]
    [InlineData(
        "474554202f20485454502f312e310d0a",
        "it sent HTTP, but this port serves ZooKeeper's protocol; get metrics from swarmd's --listen-metrics address")]
    [InlineData(
        "fffffffe00", "a frame has a length of -2 bytes; expected 0 to 1048575 (jute.maxbuffer); use a client of ZooKeeper 3.4 or later")]
    public void What_is_not_ZooKeepers_protocol_is_called_by_its_name(string bytes, string why)
    {
        Connection connection = _group.Accept();
        _group.Send(connection, Convert.FromHexString(bytes));
        Assert.Equal(ConnectionState.Closing, connection.State);
        Assert.Equal([Client + why], _group.Log.FullLines);
    }

    [Fact]
    public void Who_tries_again_at_once_is_told_of_once_a_minute_with_how_often_it_did()
    {
        for (int i = 0; i < 3; i++)
        {
            _group.Send(_group.Accept(), "GET / HTTP/1.1"u8.ToArray());
            _group.NowMs += 20_000;
        }
        string line = Assert.Single(_group.Log.FullLines);
        _group.Send(_group.Accept(), "GET / HTTP/1.1"u8.ToArray());
        Assert.Equal([line, line + " (2 more since the last message)"], _group.Log.FullLines);
    }

    [Fact]
    public void A_crowd_fills_a_hundred_lines_a_minute_and_no_more()
    {
        long nowMs = 0;
        var log = new KeptLog();
        var refusals = new Refusals(log, () => nowMs);
        for (int i = 0; i < 1_200; i++)
        {
            refusals.Report($"{i}", $"{i}:1", "wrong", "fix");
        }
        Assert.Equal(100, log.FullLines.Count);
        nowMs += 60_000;
        refusals.Report("1199", "1199:1", "wrong", "fix");
        Assert.Equal(101, log.FullLines.Count);
    }

    [Fact]
    public void A_client_of_another_cluster_is_known_by_what_it_has_seen()
    {
        _group.Tick(0);
        Connection connection = _group.Accept();
        _group.Send(
            connection, JuteFrame.Make(static o => JuteFrame.Put(o, new ConnectRequest(0, 0x7777, 10_000, 0, new byte[16], false))));
        _group.ApplyAll();
        Assert.Equal(ConnectionState.Closing, connection.State);
        Assert.Matches(
            @"it has seen zxid 0x7777, but the last zxid here is 0x\w+: .*; restart the client", Assert.Single(_group.Log.FullLines));
    }

    [Fact]
    public void A_password_on_a_connection_that_can_be_overheard_is_told_as_such_and_not_shown()
    {
        var group = new FakeGroup { GroupStatus = new GroupStatus(1, 1, Leads: true, 1), MayProveByPassword = false };
        Connection client = group.Connect();
        group.Ask(client, -4, OpCode.Auth, new AuthPacket(0, "digest", "bee:honey"u8.ToArray()));
        Assert.Equal(
            [Client
                + "it sent a password over an unencrypted connection; connect with TLS, or start swarmd with "
                + "--coordination-insecure on a trusted network"],
            group.Log.FullLines);
    }

    [Fact]
    public void A_session_that_no_majority_agrees_to_is_told_as_such()
    {
        _group.GroupStatus = new GroupStatus(0, 1, Leads: false, 3);
        _group.Tick(0);
        _group.Send(
            _group.Accept(), JuteFrame.Make(static o => JuteFrame.Put(o, new ConnectRequest(0, 0, 10_000, 0, new byte[16], false))));
        _group.Tick(15_001);
        Assert.Equal(
            [Client + "its session was not committed by a quorum of managers within 15 s; "
                + "check that a majority of the managers are running and can reach each other"],
            _group.Log.FullLines);
    }
}

using Skep.Coordination.Replication;
using Skep.Coordination.Serving;
using Skep.Jute;

namespace Skep.Coordination.Tests;

/// <summary>What a client sends that is no request, or nearly one: by chance, and the same at each run.</summary>
public sealed class Bytes_of_any_kind
{
    private const int Xid = 7;
    private const int Ping = -2;
    private static readonly Acl[] Hers = [new(31, new AclId("auth", "")), new(1, new AclId("ip", "10.0.0.0/8"))];
    private static readonly (OpCode Op, byte[] Body)[] Requests =
    [
        Of(OpCode.Create, new CreateRequest("/a/b", new byte[3], Trees.Open, 3)),
        Of(OpCode.Create2, new CreateRequest("/a", null, Hers, 0)),
        Of(OpCode.CreateContainer, new CreateRequest("/c", null, Trees.Open, 4)),
        Of(OpCode.CreateTtl, new CreateTtlRequest("/t", null, Trees.Open, 5, 1_000)),
        Of(OpCode.Delete, new VersionedPathRequest("/a", -1)),
        Of(OpCode.SetData, new SetDataRequest("/a", new byte[9], -1)),
        Of(OpCode.SetAcl, new SetAclRequest("/a", Trees.Open, -1)),
        Of(OpCode.Multi, new MultiRequest([Trees.Create("/a/m"), Trees.Set("/a", "more"), Trees.Check("/a", 1), Trees.Delete("/a/m")])),
        Of(OpCode.MultiRead, new MultiRequest(
            [new(OpCode.GetData, "/a", null, [], 0, 0, 0), new(OpCode.GetChildren, "/", null, [], 0, 0, 0)])),
        Of(OpCode.GetData, new PathWatchRequest("/a", true)),
        Of(OpCode.GetChildren2, new PathWatchRequest("/", true)),
        Of(OpCode.GetAcl, new PathRequest("/a")),
        Of(OpCode.GetEphemerals, new PathRequest("/")),
        Of(OpCode.GetAllChildrenNumber, new PathRequest("/")),
        Of(OpCode.Sync, new PathRequest("/a")),
        Of(OpCode.AddWatch, new AddWatchRequest("/a", 1)),
        Of(OpCode.SetWatches2, new SetWatches2(1, ["/a"], ["/b"], ["/"], ["/c"], ["/t"])),
        Of(OpCode.Auth, new AuthPacket(0, "digest", "bee:honey"u8.ToArray())),
        Of(OpCode.Sasl, new SaslToken("username=\"bee\""u8.ToArray())),
    ];

    private readonly FakeGroup _group = new(static o => o with { PasswordOf = static _ => "", Audit = static _ => { } })
    {
        GroupStatus = new GroupStatus(1, 1, Leads: true, 1),
    };
    private readonly Connection _other;

    public Bytes_of_any_kind()
    {
        _group.Tick(0);
        _other = _group.Connect();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [Slow]
    public void In_a_session_get_a_response_or_close_only_their_own_connection(int seed)
    {
        var chance = new Random(seed);
        int answered = 0, ended = 0;
        Connection client = _group.Connect();
        for (int i = 0; i < 10_000; i++)
        {
            (OpCode op, byte[] body) = Requests[chance.Next(Requests.Length)];
            _group.Send(
                client,
                Frame([.. Of(default, new RequestHeader(Xid, chance.Next(20) == 0 ? chance.Next(-12, 110) : (int)op)).Body, .. Spoilt(
                    body, chance)]));
            GoOn();
            bool isAnswered = _group.Read(client).Any(static h => h.Xid is Xid or Ping);
            (answered, ended) = (answered + (isAnswered ? 1 : 0), ended + (client.State == ConnectionState.Open ? 0 : 1));
            Assert.True(
                isAnswered || client.State == ConnectionState.Closing,
                $"request {i}, once a {op}, is neither answered nor is its connection over");
            client = client.State == ConnectionState.Open ? client : Again(client);
            AssertOtherIsServed();
        }
        Assert.True(
            answered > 1_000 && ended > 100, $"{answered} were answered, {ended} ended their connection: the bytes are all of one kind");
    }

    [Fact]
    public void Instead_of_a_session_end_the_connection_or_begin_one()
    {
        var chance = new Random(Seeds.First + 3);
        byte[] asked = Of(default, new ConnectRequest(0, 0, 10_000, 0, new byte[16], false)).Body;
        for (int i = 0; i < 5_000; i++)
        {
            Connection client = _group.Accept();
            byte[] noise = new byte[chance.Next(4, 200)];
            chance.NextBytes(noise);
            noise[0] |= 1;
            _group.Send(client, i % 2 == 0 ? noise : Frame(Spoilt(asked, chance)));
            GoOn();
            Assert.True(
                client.State is ConnectionState.Closing || (i % 2 == 1 && client.State == ConnectionState.Open),
                $"connection {i} is {client.State}");
            _group.Member.Detach(client);
            AssertOtherIsServed();
        }
    }

    [Fact]
    public void That_ask_for_a_response_of_gigabytes_are_refused()
    {
        _group.Ask(_other, 1, OpCode.Create, new CreateRequest("/a", new byte[1_000_000], Trees.Open, 0));
        GoOn();
        var read = new MultiOp(OpCode.GetData, "/a", null, [], 0, 0, 0);

        _group.Ask(_other, 2, OpCode.MultiRead, new MultiRequest([.. Enumerable.Repeat(read, 3_000)]));

        Assert.Equal([ErrorCode.Ok, ErrorCode.MarshallingError], _group.Read(_other).Select(static h => (ErrorCode)h.Err));
        AssertOtherIsServed();
    }

    private Connection Again(Connection client)
    {
        _group.Member.Detach(client);
        return _group.Connect();
    }

    private void GoOn()
    {
        _group.ApplyAll();
        Action<bool>[] reads = [.. _group.Reads];
        _group.Reads.Clear();
        Array.ForEach(reads, static done => done(true));
        _group.ApplyAll();
    }

    private void AssertOtherIsServed()
    {
        _group.Ask(_other, 1, OpCode.Exists, new PathWatchRequest("/", false));
        Assert.Equal([(1, 0)], _group.Read(_other).Select(static h => (h.Xid, h.Err)));
    }

    // Some bytes are others, and at times the end is missing.
    private static byte[] Spoilt(byte[] body, Random chance)
    {
        byte[] spoilt = [.. body];
        for (int n = chance.Next(4); n > 0; n--)
        {
            spoilt[chance.Next(spoilt.Length)] = (byte)(chance.Next(2) == 0 ? chance.Next(256) : chance.Next(-1, 3));
        }
        return chance.Next(4) == 0 ? spoilt[..chance.Next(spoilt.Length)] : spoilt;
    }

    private static byte[] Frame(byte[] body) => [.. BitConverter.GetBytes(System.Net.IPAddress.HostToNetworkOrder(body.Length)), .. body];

    private static (OpCode Op, byte[] Body) Of<T>(OpCode op, T record) where T : IJuteRecord<T> =>
        (op, JuteFrame.Make(output => JuteFrame.Put(output, record))[4..]);
}

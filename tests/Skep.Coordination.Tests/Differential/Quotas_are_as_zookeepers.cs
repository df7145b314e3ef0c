using System.Text;
using Skep.Coordination.Tree;
using Skep.Jute;
using Skep.TestEngine;

namespace Skep.Coordination.Tests.Differential;

/// <summary>
/// The same seeded stream of writes below quotas to a real ZooKeeper that enforces them and to our tree: the same errors, the
/// same statistics.
/// </summary>
[Needs("zookeeper", "default-jre-headless")]
public sealed class Quotas_are_as_zookeepers
{
    private static readonly string[] Paths = ["/a", "/a/b", "/a/b/c", "/a/d", "/ab", "/e", "/e/f"];
    private static readonly PathWatchRequest[] Stats =
        [.. Paths.Select(static path => new PathWatchRequest($"/zookeeper/quota{path}/zookeeper_stats", false))];

    [Fact]
    public void Over_a_seeded_stream_of_writes()
    {
        int seed = Seeds.First + 20_262;
        using var real = RealZooKeeper.StartOrSkip("enforceQuota=true\n");
        using RawClient client = real.Connect(static port => new RawClient(port));
        var tree = ZnodeTree.New();
        tree.EnforcesQuotas = true;
        var caller = new Caller(client.SessionId, [new AclId("ip", "127.0.0.1")]);
        tree.OpenSession(client.SessionId, [], new SessionClaim(1, 40_000, []), 1);
        var random = new Random(seed);
        int refused = 0;

        // Some seeds need more steps to exceed the quotas often enough.
        const int MinSteps = 2_000, MaxSteps = 20_000, MinRefused = 50;
        for (int i = 0; i < MinSteps || (refused < MinRefused && i < MaxSteps); i++)
        {
            MultiOp op = Any(random);
            ReplyHeader header = (op.Type switch
            {
                OpCode.SetData => client.Call(op.Type, new SetDataRequest(op.Path, op.Data, op.Version)),
                OpCode.Delete => client.Call(op.Type, new VersionedPathRequest(op.Path, op.Version)),
                _ => client.Call(op.Type, new CreateRequest(op.Path, op.Data, op.Acl, op.Flags)),
            }).Header;
            ErrorCode ours = tree.Apply(caller, op, header.Zxid, 1).Err;
            if ((ErrorCode)header.Err != ours)
            {
                Assert.Fail($"seed {seed}, step {i}: {op}: ZooKeeper says {(ErrorCode)header.Err}, Skep {ours}");
            }
            refused += ours == ErrorCode.QuotaExceeded ? 1 : 0;
            if (Difference(client, tree) is { } difference)
            {
                Assert.Fail($"seed {seed}, step {i}: {op}: {difference}");
            }
        }
        Assert.InRange(refused, MinRefused, 1_500);
    }

    private static MultiOp Any(Random random)
    {
        string path = Paths[random.Next(Paths.Length)];
        string data = new('d', random.Next(6));
        switch (random.Next(20))
        {
            case < 4:
                string of = "/zookeeper/quota" + path;
                return random.Next(5) switch
                {
                    0 => Trees.Create(of),
                    1 => Trees.Create(of + "/zookeeper_limits", data: Limits(random)),
                    2 => Trees.Create(of + "/zookeeper_stats", data: "count=0,bytes=0"),
                    3 => Trees.Set(of + "/zookeeper_limits", Limits(random)),
                    _ => random.Next(4) == 0
                        ? Trees.Delete(of + (random.Next(2) == 0 ? "/zookeeper_limits" : "/zookeeper_stats"))
                        : Trees.Create(of),
                };
            case < 11:
                return Trees.Create(path, data: data);
            case < 14:
                return Trees.Delete(path);
            default:
                return Trees.Set(path, data, random.Next(3) == 0 ? random.Next(3) : -1);
        }
    }

    private static string Limits(Random random)
    {
        var text = new StringBuilder($"count={random.Next(-1, 4)},bytes={random.Next(-1, 12)}");
        if (random.Next(3) > 0)
        {
            text.Append($"=;byteHardLimit={random.Next(-1, 12)};countHardLimit={random.Next(-1, 4)}");
        }
        return text.ToString();
    }

    // What a quota's statistics are there and here, if they are not the same.
    private static string? Difference(RawClient client, ZnodeTree tree)
    {
        foreach (((ReplyHeader header, ReadOnlyMemory<byte> body), PathWatchRequest asked) in
            client.CallAll(OpCode.GetData, Stats).Zip(Stats))
        {
            ErrorCode ours = tree.GetData(Caller.Own, asked.Path, out GetDataResponse data);
            if ((ErrorCode)header.Err != ours)
            {
                return $"{asked.Path}: ZooKeeper says {(ErrorCode)header.Err}, Skep {ours}";
            }
            if (ours == ErrorCode.Ok)
            {
                var reader = new JuteReader(body);
                string theirs = Text(reader.ReadBuffer()) + Timeless(Stat.Read(ref reader));
                string own = Text(data.Data) + Timeless(data.Stat);
                if (theirs != own)
                {
                    return $"{asked.Path}: ZooKeeper has {theirs}, Skep {own}";
                }
            }
        }
        return null;
    }

    private static string Text(ReadOnlyMemory<byte>? data) => Encoding.UTF8.GetString(data.GetValueOrDefault().Span);

    private static Stat Timeless(Stat stat) => stat with { Ctime = 0, Mtime = 0 };
}

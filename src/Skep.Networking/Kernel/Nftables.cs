using System.Buffers.Binary;
using System.Text;
using Skep.Linux;
using Skep.Linux.Netlink;
using Skep.Networking.Wanted;
using static Skep.Linux.Netlink.NetlinkAttributes;

namespace Skep.Networking.Kernel;

/// <summary>Changes Skep's table with <c>nft</c>, and checks it over netlink. All methods throw <see cref="IOException"/>.</summary>
internal static class Nftables
{
    private const ushort GetRules = 0xa07, GetElements = 0xa0d, GetGeneration = 0xa10;
    private const ushort GenerationId = 1, TableName = 1, SetName = 2, Elements = 3;
    private const ushort RuleChain = 2, RuleHandle = 3, RuleUserData = 7;
    private const int HeaderBytes = 4;

    private static readonly byte[] OfTable = [1 /* inet */, 0, 0, 0, .. Attribute(TableName, Ruleset.Name)];

    /// <summary>A number that changes with every transaction in the network namespace, including those of iptables-nft.</summary>
    public static uint Generation() =>
        BigEndian(NetlinkSocket.Request(NetlinkSocket.Netfilter, GetGeneration, 0, [0, 0, 0, 0])[0].AsSpan(HeaderBytes), GenerationId);

    public static Task RunAsync(string script) => Command.RunAsync("nft", ["-f", "-"], script);

    /// <summary>Whether the table has the wanted number of rules, and each set that of elements.</summary>
    public static bool IsComplete(Claims wanted)
    {
        var counts = new Dictionary<string, int>(wanted.All<Element>().CountBy(static e => e.Set));
        try
        {
            return Dump(GetRules, OfTable).Count == NftScript.RuleCount(wanted) && Ruleset.Sets.All(set =>
                Dump(GetElements, [.. OfTable, .. Attribute(SetName, set.Name)])
                    .Sum(static m => Count(Find(m.AsSpan(HeaderBytes), Elements)))
                == counts.GetValueOrDefault(set.Name));
        }
        catch (IOException e) when (e.HResult == Libc.ENOENT)
        {
            return false;
        }
    }

    /// <summary>The rules of a chain of another table, and whether they have Skep's comment; none if there is no such chain.</summary>
    public static List<(ulong Handle, bool IsOurs)> ListRules(byte family, string table, string chain)
    {
        byte[] comment = [0, (byte)(Ruleset.Name.Length + 1), .. Encoding.ASCII.GetBytes(Ruleset.Name), 0];
        return Dump(GetRules, [family, 0, 0, 0, .. Attribute(TableName, table), .. Attribute(RuleChain, chain)]).ConvertAll(rule => (
            BinaryPrimitives.ReadUInt64BigEndian(Find(rule.AsSpan(HeaderBytes), RuleHandle)),
            Find(rule.AsSpan(HeaderBytes), RuleUserData).SequenceEqual(comment)));
    }

    private static List<byte[]> Dump(ushort type, byte[] request) =>
        NetlinkSocket.Request(NetlinkSocket.Netfilter, type, NetlinkSocket.Dump, request);
}

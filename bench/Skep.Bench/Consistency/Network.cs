using Skep.Bench.Shared;

namespace Skep.Bench.Consistency;

/// <summary>One network namespace per server, bridged to this process's own namespace. Traffic between servers can be dropped.</summary>
internal sealed class Network : IAsyncDisposable
{
    private const string Prefix = "10.239.17";
    private readonly string _name = $"skc{Environment.ProcessId:x}";
    private readonly int _members;

    private Network(int members) => _members = members;

    /// <exception cref="InvalidOperationException">A required tool or privilege is missing.</exception>
    public static void Need()
    {
        if (!Environment.IsPrivilegedProcess || !File.Exists("/usr/sbin/ip") || !File.Exists("/usr/sbin/nft"))
        {
            throw new InvalidOperationException(
                "partitioning servers needs root, /usr/sbin/ip and /usr/sbin/nft (apt-get install iproute2 nftables); "
                + "'latency' needs none of them");
        }
    }

    public static async Task<Network> CreateAsync(int members)
    {
        var network = new Network(members);
        try
        {
            await network.MakeAsync();
            return network;
        }
        catch
        {
            await network.DisposeAsync();
            throw;
        }
    }

    public static string AddressOf(int member) => $"{Prefix}.{member + 1}";

    /// <summary>The command prefix that runs a process in a member's namespace.</summary>
    public string[] WrapperOf(int member) => ["nsenter", $"--net=/var/run/netns/{NameOf(member)}"];

    /// <summary>Partitions a member from the others. This process can still reach it.</summary>
    public async Task IsolateAsync(int member)
    {
        string others = string.Join(", ", Enumerable.Range(0, _members).Where(i => i != member).Select(AddressOf));
        await NftAsync(member, $"add element inet cut from {{ {others} }}");
        for (int i = 0; i < _members; i++)
        {
            if (i != member)
            {
                await NftAsync(i, $"add element inet cut from {{ {AddressOf(member)} }}");
            }
        }
    }

    /// <summary>Heals the partition.</summary>
    public async Task HealAsync()
    {
        for (int i = 0; i < _members; i++)
        {
            await NftAsync(i, "flush set inet cut from");
        }
    }

    public async ValueTask DisposeAsync()
    {
        for (int i = 0; i < _members; i++)
        {
            if (File.Exists($"/var/run/netns/{NameOf(i)}"))
            {
                await IpAsync($"netns del {NameOf(i)}");
            }
        }
    }

    private async Task MakeAsync()
    {
        await IpAsync("link set lo up");
        await IpAsync("link add name bridge0 type bridge");
        await IpAsync($"addr add {Prefix}.254/24 dev bridge0");
        await IpAsync("link set bridge0 up");
        for (int i = 0; i < _members; i++)
        {
            await IpAsync($"netns add {NameOf(i)}");
            await IpAsync($"link add p{i} type veth peer name eth0 netns {NameOf(i)}");
            await IpAsync($"link set p{i} master bridge0 up");
            await IpAsync($"-n {NameOf(i)} addr add {AddressOf(i)}/24 dev eth0");
            await IpAsync($"-n {NameOf(i)} link set eth0 up");
            await IpAsync($"-n {NameOf(i)} link set lo up");
            await NftAsync(i, "add table inet cut; add set inet cut from { type ipv4_addr; }; "
                + "add chain inet cut in { type filter hook input priority 0; }; add rule inet cut in ip saddr @from drop");
        }
    }

    private string NameOf(int member) => $"{_name}-{member + 1}";

    private static Task IpAsync(string arguments) => Machine.RunAsync("/usr/sbin/ip", arguments.Split(' '));

    private Task NftAsync(int member, string command) => Machine.RunAsync("nsenter", [.. WrapperOf(member)[1..], "/usr/sbin/nft", command]);
}

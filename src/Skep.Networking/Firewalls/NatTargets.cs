using System.Text;
using System.Text.RegularExpressions;
using Skep.Networking.Kernel;

namespace Skep.Networking.Firewalls;

/// <summary>The IPv4 addresses to which Podman's rules forward ports, with any of its firewall drivers.</summary>
public static partial class NatTargets
{
    private static readonly TimeSpan CommandTimeout = TimeSpan.FromSeconds(10);
    private static readonly string[] Tables = ["table inet netavark", "table inet firewalld"];

    /// <exception cref="IOException">The rules cannot be read, as without root or while a table is being deleted.</exception>
    public static async Task<IReadOnlySet<string>> ListAsync()
    {
        var rules = new StringBuilder(Command.Find("iptables") is null ? "" : await RunAsync("iptables", "-w", "-t", "nat", "-S"));
        foreach (string table in Tables.Intersect((await RunAsync("nft", "list", "tables")).Split('\n')))
        {
            rules.Append(await RunAsync("nft", "--terse", "list", table));
        }
        return Target().Matches(rules.ToString()).Select(static match => match.Groups[1].Value).ToHashSet();
    }

    private static Task<string> RunAsync(string tool, params string[] arguments) => Command.RunAsync(tool, arguments, "", CommandTimeout);

    [GeneratedRegex("(?:--to-destination|dnat (?:ip )?to) ([0-9.]+)")]
    private static partial Regex Target();
}

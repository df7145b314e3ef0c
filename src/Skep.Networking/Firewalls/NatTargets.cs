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

        // `list tables` reads the elements of all sets, which can take seconds.
        string[] lines = (await RunAsync("nft", "--terse", "list", "chains")).Split('\n');
        foreach (string table in Tables.Where(table => lines.Contains($"{table} {{")))
        {
            rules.Append(await RunAsync("nft", "--terse", "list", table));
        }
        return Target().Matches(rules.ToString()).Select(static match => match.Groups[1].Value).ToHashSet();
    }

    private static Task<string> RunAsync(string tool, params string[] arguments) => Command.RunAsync(tool, arguments, "", CommandTimeout);

    [GeneratedRegex("(?:--to-destination|dnat (?:ip )?to) ([0-9.]+)")]
    private static partial Regex Target();
}

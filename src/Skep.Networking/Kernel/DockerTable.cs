using Skep.Networking.Firewalls;
using Skep.Networking.Wanted;

namespace Skep.Networking.Kernel;

/// <summary>
/// Does for Docker's nftables backend what <see cref="IptablesPlan"/> does for its default one. That backend has no chain for the rules of
/// others, so Skep's goes into its forward chain. The engine's own rules then still protect the containers if Skep's table is lost, which
/// they would not with the gateway mode nat-unprotected.
/// </summary>
internal static class DockerTable
{
    public const string Name = "docker-bridges";

    private const string Forward = "filter-FORWARD";

    private static readonly (string Name, byte Number)[] Families = [("ip", 2), ("ip6", 10)];

    /// <summary>Returns the chains that have Skep's rule, and whether this call inserted it.</summary>
    /// <param name="isActive">False removes the rules.</param>
    /// <exception cref="IOException">A request or command failed.</exception>
    public static async Task<Dictionary<string, bool>> SyncAsync(bool isActive)
    {
        var chains = new Dictionary<string, bool>();
        foreach ((string family, byte number) in Families)
        {
            string chain = $"{family} {Name} {Forward}";
            List<(ulong Handle, bool IsOurs)> rules = Nftables.ListRules(number, Name, Forward);
            bool isWanted = isActive && rules.Count > 0;
            bool isInPlace = isWanted && rules[0].IsOurs;
            List<string> commands =
                [.. rules.Skip(isInPlace ? 1 : 0).Where(static r => r.IsOurs).Select(r => $"delete rule {chain} handle {r.Handle}\n")];
            if (isWanted && !isInPlace)
            {
                commands.Add($"insert rule {chain} {HostFirewall.AcceptRule} comment \"{Ruleset.Name}\"\n");
            }
            if (commands.Count > 0)
            {
                await Nftables.RunAsync(string.Concat(commands));
            }
            if (isWanted)
            {
                chains[chain] = !isInPlace;
            }
        }
        return chains;
    }
}

using System.Net;
using Skep.Networking.Kernel;

namespace Skep.Networking.Encryption;

/// <summary>
/// Keeps tunnel packets from leaving in plain text while the WireGuard link is missing. Either part is enough: the firewall rules, or an
/// unreachable route, which survives <c>nft flush ruleset</c>. Both stay when the daemon stops. All methods throw <see
/// cref="IOException"/>.
/// </summary>
internal sealed class PlainTextGuard
{
    private string? _script, _listing;
    private uint _checkedGeneration;

    /// <summary>Whether the machine has a guard, from whichever daemon.</summary>
    public static bool IsInstalled => Routes.ListUnreachable().Count > 0;

    public static async Task RemoveAsync()
    {
        await Nftables.RunAsync(GuardRules.Delete);
        Routes.ListUnreachable().ForEach(static subnet => Routes.SetUnreachable(subnet, isPresent: false));
    }

    public async Task ApplyAsync(EncryptionPlan plan, SyncReport report)
    {
        List<IPNetwork> unreachable = Routes.ListUnreachable();
        if (!unreachable.Remove(plan.Subnet))
        {
            Routes.SetUnreachable(plan.Subnet, isPresent: true);
        }
        unreachable.ForEach(static subnet => Routes.SetUnreachable(subnet, isPresent: false));

        string script = GuardRules.Script(plan);
        uint generation = Nftables.Generation();
        bool isUnchanged = script == _script;
        if (!isUnchanged || (generation != _checkedGeneration && await ListAsync() != _listing))
        {
            _script = null;
            await Nftables.RunAsync(script);
            _listing = await ListAsync();
            _script = _listing is null ? null : script;
            if (isUnchanged)
            {
                report.Repairs.Add($"the nftables table {GuardRules.Name}");
            }
        }
        _checkedGeneration = generation;
    }

    private static async Task<string?> ListAsync()
    {
        try
        {
            return await Command.RunAsync("nft", ["--stateless", "list", "table", "inet", GuardRules.Name]);
        }
        catch (IOException)
        {
            // The table is missing. Any other cause also fails the command that writes it.
            return null;
        }
    }
}

using Skep.Networking.Wanted;

namespace Skep.Networking.Kernel;

/// <summary>Keeps Skep's nftables table and its rules in other firewalls as wanted.</summary>
internal sealed class FirewallSync
{
    private readonly HashSet<string> _chainsWithRule = [];
    private uint? _checkedGeneration;
    private IOException? _iptablesError;

    /// <summary>Whether the table is known to be complete.</summary>
    public bool IsApplied { get; private set; }

    /// <summary>Applies changes, and returns whether the whole table was written.</summary>
    public async Task<bool> ApplyAsync(Claims wanted, Changes changes, bool verify, SyncReport report)
    {
        try
        {
            bool wasApplied = IsApplied;
            IsApplied = false;
            bool isIntact = wasApplied && await TryChangeAsync(changes, report);
            if (isIntact && verify && Nftables.Generation() != _checkedGeneration && !Nftables.IsComplete(wanted))
            {
                report.Repairs.Add($"the nftables table {Ruleset.Name}");
                isIntact = false;
            }
            if (!isIntact)
            {
                await Nftables.RunAsync(NftScript.Whole(wanted));
            }
            IsApplied = true;
            if (!isIntact || verify)
            {
                await CheckIptablesAsync(wanted, report);
            }
            if (_iptablesError is not null)
            {
                report.Fail("update the rules of iptables", _iptablesError);
            }
            return !isIntact;
        }
        catch (IOException e)
        {
            report.Fail("update the firewall", e);
            return false;
        }
    }

    /// <exception cref="IOException">A command failed.</exception>
    public static async Task RemoveAsync()
    {
        await Nftables.RunAsync(NftScript.Delete);
        await Iptables.SyncAsync(isActive: false);
        await DockerTable.SyncAsync(isActive: false);
    }

    private static async Task<bool> TryChangeAsync(Changes changes, SyncReport report)
    {
        try
        {
            if (NftScript.Incremental(changes) is { Length: > 0 } script)
            {
                await Nftables.RunAsync(script);
            }
            return true;
        }
        catch (IOException e)
        {
            report.Repairs.Add($"the nftables table {Ruleset.Name} ({e.Message})");
            return false;
        }
    }

    private async Task CheckIptablesAsync(Claims wanted, SyncReport report)
    {
        uint generation = Nftables.Generation();
        if (generation == _checkedGeneration && _iptablesError is null && !Iptables.IsLegacyInUse)
        {
            return;
        }
        try
        {
            Dictionary<string, bool> ofDocker = await DockerTable.SyncAsync(isActive: true);
            foreach ((string chain, bool wasInserted) in ofDocker.Concat(await Iptables.SyncAsync(isActive: true)))
            {
                if (!_chainsWithRule.Add(chain) && wasInserted)
                {
                    report.Repairs.Add($"the firewall rule in {chain}");
                }
            }
            _iptablesError = null;
        }
        catch (IOException e)
        {
            _iptablesError = e;
        }

        // The table was checked before the generation was read, and may have been flushed in between.
        _checkedGeneration = generation == _checkedGeneration || Nftables.IsComplete(wanted) ? generation : null;
    }
}

using Skep.Networking;

namespace Skep.Node.Upgrades;

/// <summary>
/// Keeps a release without a data path from inheriting Skep's links and rules. It would neither update nor remove them, so they would
/// capture its published ports. Likewise, a release without a traffic process cannot start while one has its ports.
/// </summary>
/// <param name="daemon">The path of the installed swarmd.</param>
/// <param name="giveUp">Removes the node's links and rules.</param>
internal sealed class EarlierRelease(string stateDirectory, string daemon, Func<CancellationToken, Task> giveUp)
{
    private static readonly Version FirstWithDataPath = new(0, 3, 0), FirstWithTrafficProcess = new(0, 4, 0);

    private readonly UpgradeDirectory _upgrade = new(stateDirectory);
    private Version? _beforeTrial, _installed;

    /// <summary>Whether the next daemon may be of a release that has no traffic process.</summary>
    public bool MayRunWithoutTrafficProcess =>
        IsBefore(_installed, FirstWithTrafficProcess) || (IsBefore(_beforeTrial, FirstWithTrafficProcess) && _upgrade.Trial is not null);

    /// <summary>
    /// Call it before the agent starts. The watchdog of an upgrade runs the previous binaries and kills the daemon, so nothing can clean up
    /// after a rollback to such a release. But without a saved table, the node leaves the kernel alone until a manager has accepted it,
    /// which ends the trial.
    /// </summary>
    public async Task BeforeStartAsync(CancellationToken ct)
    {
        _beforeTrial = _upgrade.Trial is null ? null : await VersionOfAsync(Path.Combine(_upgrade.Before, "swarmd"), ct);
        if (IsBefore(_beforeTrial, FirstWithDataPath))
        {
            NodeNetwork.DeleteSavedTable(Path.Combine(stateDirectory, "worker"));
        }
    }

    /// <summary>Call it when a daemon whose binary was replaced has stopped its agent, and has released the data path's lock.</summary>
    public async Task AfterStopAsync(CancellationToken ct)
    {
        _installed = await VersionOfAsync(daemon, ct);
        if (IsBefore(_installed, FirstWithDataPath))
        {
            await giveUp(ct);
        }
    }

    private static bool IsBefore(Version? version, Version first) => version is not null && version < first;

    // The output is "swarmd skep 0.2.0", or "swarmd skep 0.3.0-rc.1".
    private static async Task<Version?> VersionOfAsync(string program, CancellationToken ct) =>
        File.Exists(program) && await SystemCommand.TryAsync(program, ["--version"], ct) is (0, var output)
        && Version.TryParse(output.Split(' ')[^1].Split('-')[0], out Version? version) ? version : null;
}

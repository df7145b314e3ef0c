using System.Globalization;
using Skep.Api;

namespace Skep.Node.Upgrades;

/// <summary>
/// Decides what a node does about a request for a package. Pure. The label that holds a request outlives the command that set it, so a
/// request is carried out at most once, and never over binaries that may have been installed after it was made.
/// </summary>
/// <param name="Fulfilled">The last request that was carried out; null if there is none.</param>
/// <param name="IsStillInstalled">Whether the node's binaries are those of that request.</param>
/// <param name="Failed">The last request that failed or was refused; null if there is none.</param>
internal sealed record UpgradeHistory(string? Fulfilled, bool IsStillInstalled, string? Failed)
{
    /// <summary>Decides about a request.</summary>
    /// <param name="request">The value of the node's label.</param>
    /// <param name="mayPredateBinaries">Whether it was already waiting when binaries from another source, such as apt, first ran.</param>
    public UpgradeStep StepFor(string request, bool mayPredateBinaries) =>
        request == Fulfilled || request == Failed ? UpgradeStep.None
        : IsStillInstalled && PackageLabels.DigestOf(request) == PackageLabels.DigestOf(Fulfilled) ? UpgradeStep.Confirm
        : mayPredateBinaries ? UpgradeStep.RefuseOverOtherInstallation
        : AttemptOf(request) < AttemptOf(Fulfilled) ? UpgradeStep.RefuseAsOutdated
        : UpgradeStep.Install;

    private static long? AttemptOf(string? request) =>
        request?.Split('@') is [_, var attempt] && long.TryParse(attempt, CultureInfo.InvariantCulture, out long number) ? number : null;
}

/// <summary>What a node does about a request for a package.</summary>
internal enum UpgradeStep
{
    /// <summary>The request has been handled before.</summary>
    None,

    /// <summary>The package is installed already.</summary>
    Confirm,

    /// <summary>Install the package, whether its version is later or earlier.</summary>
    Install,

    /// <summary>Somebody has installed other binaries, perhaps after the request was made.</summary>
    RefuseOverOtherInstallation,

    /// <summary>A later request has been carried out. Restoring a backup brings such a label back.</summary>
    RefuseAsOutdated,
}

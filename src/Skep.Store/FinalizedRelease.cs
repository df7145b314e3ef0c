using Docker.Swarmkit.V1;
using Google.Protobuf.WellKnownTypes;
using Skep.Api;

namespace Skep.Store;

/// <summary>
/// The release that has created the cluster, or whose upgrade was finalized. What earlier managers would ignore begins only then, because
/// the store's format keeps them from returning. Unlike that format, this record is part of backups.
/// </summary>
public static class FinalizedRelease
{
    public const string Command = "swarmctl cluster finalize-upgrade";

    private const string Key = "cluster";

    private static readonly StoredKind<StringValue> Stored = new("skep.finalized-release.v1", StringValue.Parser);

    public static void Write(WriteTransaction tx)
    {
        tx.UpgradeFormat();
        Stored.Put(tx, Key, new() { Value = SkepMark.Version });
    }

    // An earlier release can still restore a backup that has the record. A manager that is joining has no description yet.
    public static bool Has(IStoreView view, Feature feature) => feature.IsIn(Stored.Find(view, Key)?.Value)
        && view.List<Node>().Where(static node => node.Description is not null).FindManagerWithout(feature) is null;

    /// <summary>Why a feature cannot be used yet; null if it can.</summary>
    /// <param name="use">The subject of the sentence, such as "a fixed address".</param>
    public static string? WhyNot(IStoreView view, Feature feature, string use) => Has(view, feature) ? null
        : $"{use} needs a finalized upgrade to Skep {feature.Since.ToString(2)}: upgrade all managers, and run {Command}";
}

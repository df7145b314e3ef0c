using System.Security.Cryptography;
using System.Text;

namespace Skep.Storage.Restic;

/// <summary>
/// Finds the snapshots that have the last records of a topic that was emptied or deleted since. Without them, the backups of the empty
/// topic would displace all good ones. Pure.
/// </summary>
public static class LastRecords
{
    /// <summary>Topics also become empty by their own retention, so the number of such snapshots needs a bound.</summary>
    public const int MaxSnapshots = 20;

    // A tag is an argument of restic, and each listing has those of all snapshots.
    private const int MaxTopics = 2_000, HashBytes = 4, HashChars = 2 * HashBytes;

    /// <summary>The topics of which a snapshot has records, as one word for its tag.</summary>
    public static string DigestOf(IEnumerable<string> topics) => string.Concat(topics
        .Select(static topic => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(topic)).AsSpan(0, HashBytes)))
        .Order(StringComparer.Ordinal).Take(MaxTopics));

    /// <summary>The IDs of the latest snapshots that have records of a topic of which no later one has any.</summary>
    /// <param name="snapshots">The oldest first. The last one is never in the result.</param>
    public static List<string> Find(IReadOnlyList<(string Id, string Digest)> snapshots)
    {
        HashSet<string> later = new(StringComparer.Ordinal);
        List<string> found = [];
        for (int i = snapshots.Count - 1; i >= 0 && found.Count < MaxSnapshots; i--)
        {
            int known = later.Count;
            later.UnionWith(snapshots[i].Digest.Chunk(HashChars).Select(static hash => new string(hash)));
            if (later.Count > known && i < snapshots.Count - 1)
            {
                found.Add(snapshots[i].Id);
            }
        }
        return found;
    }
}

using Microsoft.Extensions.Logging;
using Skep.Store;

namespace Skep.Manager.Images;

/// <summary>Removes images that have had neither a tag nor a use for the grace period. Each leader starts that period again.</summary>
internal sealed class ImageCollector(ClusterStore store, ImageUses uses, TimeProvider time, ILogger logger)
{
    private const int MaxPerTransaction = ClusterStore.MaxChanges / 2;

    private Dictionary<(string Name, string Digest), long> _unusedSince = [];

    public async Task CollectAsync(CancellationToken ct)
    {
        long now = time.GetTimestamp();
        _unusedSince = Unused(store.CaptureLists()).ToDictionary(static key => key, key => _unusedSince.GetValueOrDefault(key, now));
        IEnumerable<(string Name, string Digest)> expired =
            _unusedSince.Where(u => time.GetElapsedTime(u.Value, now) >= ImageLimits.UnusedGrace).Select(static u => u.Key);
        foreach ((string Name, string Digest)[] batch in expired.Chunk(MaxPerTransaction).SelectMany(SplitByName))
        {
            List<string> dropped = [];
            await store.UpdateAsync(
                tx =>
                {
                    // A service or a push may have taken an image since.
                    dropped = [.. Unused(tx).Intersect(batch).Select(static image => image.Digest)];
                    if (dropped.Count > 0)
                    {
                        StoredImages.Save(tx, StoredImages.FindName(tx, batch[0].Name)!, dropped);
                    }
                },
                ct);
            dropped.ForEach(digest => ImageLog.Collected(logger, batch[0].Name, digest));
        }
    }

    private static IEnumerable<(string Name, string Digest)[]> SplitByName((string Name, string Digest)[] images) =>
        images.GroupBy(static image => image.Name).Select(static group => group.ToArray());

    private List<(string Name, string Digest)> Unused(IStoreLists view)
    {
        List<(string Name, string Digest)> untagged =
            [.. from name in StoredImages.Names(view) from entry in name.Tags where entry.Tag.Length == 0 select (name.Name, entry.Digest)];
        HashSet<(string Name, string? Digest)> used = untagged.Count == 0 ? [] : uses.All(view);
        return untagged.FindAll(image => !used.Contains(image));
    }
}

using Skep.V1;

namespace Skep.Manager.Routing.Routers;

/// <summary>Builds one update for a router, in messages that are far smaller than gRPC's limit of 4 MiB.</summary>
internal sealed class RouterUpdateParts
{
    /// <summary>The size of a message without its challenges, unless it has only one certificate.</summary>
    public const int MaxPartBytes = 256 * 1024;

    private const int FramingBytes = 4;

    private readonly List<RouterUpdate> _parts;
    private int _bytes;

    private RouterUpdateParts(RouterUpdate first) => _parts = [first];

    /// <param name="sequence">The number of the first message.</param>
    /// <param name="sent">What the router has; null for a complete update.</param>
    /// <returns>At least one message.</returns>
    public static List<RouterUpdate> Of(ulong sequence, SiteSnapshot? sent, SiteSnapshot current, IEnumerable<string> drainTaskIds)
    {
        var update = new RouterUpdateParts(new() { Sequence = sequence, Complete = sent is null });
        IReadOnlyDictionary<string, SiteCertificate> old = (sent ?? SiteSnapshot.Empty).Certificates;
        if (!ReferenceEquals(old, current.Certificates))
        {
            foreach (SiteCertificate added in current.Certificates.Values.Where(c => !ReferenceEquals(c, old.GetValueOrDefault(c.Host))))
            {
                update.PartFor(added.CalculateSize()).Certificates.Add(added);
            }
            foreach (string host in old.Keys.Where(host => !current.Certificates.ContainsKey(host)))
            {
                update.PartFor(host.Length).RemovedHosts.Add(host);
            }
        }
        foreach (string taskId in drainTaskIds)
        {
            update.PartFor(taskId.Length).DrainTaskIds.Add(taskId);
        }
        update._parts[^1].Challenges.Add(current.Challenges);
        return update._parts;
    }

    private RouterUpdate PartFor(int bytes)
    {
        if (_bytes > 0 && _bytes + bytes + FramingBytes > MaxPartBytes)
        {
            _parts[^1].More = true;
            _parts.Add(new() { Sequence = _parts[^1].Sequence + 1 });
            _bytes = 0;
        }
        _bytes += bytes + FramingBytes;
        return _parts[^1];
    }
}

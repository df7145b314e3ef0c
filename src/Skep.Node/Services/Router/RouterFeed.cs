using Skep.Router;
using Skep.V1;

namespace Skep.Node.Services.Router;

/// <summary>Gives a router its routes, certificates and challenges, and takes them all away while its node may not route.</summary>
/// <param name="watchRoutes">Passes all routes of the endpoint table, and then their changes.</param>
internal sealed class RouterFeed(
    HttpRouter router,
    SavedCertificates certificates,
    Func<Action<IReadOnlyCollection<EndpointEntry>, IReadOnlyCollection<string>>, IDisposable> watchRoutes) : IDisposable
{
    private readonly Lock _gate = new();

    // Changed by the watch's callback, and read only when there is no watch.
    private readonly HashSet<string> _routeKeys = new(StringComparer.Ordinal);
    private IDisposable? _watch;

    public int CertificateCount => certificates.Count;

    /// <summary>Applies what was saved before the node's start.</summary>
    public void Load()
    {
        router.SetCertificates(certificates.Load(), []);
        _watch = watchRoutes(ApplyRoutes);
    }

    /// <summary>Applies a whole update of the leader, which also shows that the node may route.</summary>
    public void Apply(RouterUpdate update)
    {
        lock (_gate)
        {
            SetSites(update);
            _watch ??= watchRoutes(ApplyRoutes);
        }
    }

    /// <summary>Removes all routes and keys, also from the disk. A removed node gets no table that would remove its routes.</summary>
    public void Revoke()
    {
        lock (_gate)
        {
            Dispose();
            router.Apply([], [.. _routeKeys]);
            _routeKeys.Clear();
            SetSites(new() { Complete = true });
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _watch?.Dispose();
            _watch = null;
        }
    }

    private void SetSites(RouterUpdate update)
    {
        (List<SiteCertificate> put, List<string> removed) = certificates.Apply(update);
        if (put.Count + removed.Count > 0)
        {
            router.SetCertificates(put, removed);
        }
        router.SetChallenges(update.Challenges);
    }

    private void ApplyRoutes(IReadOnlyCollection<EndpointEntry> put, IReadOnlyCollection<string> removedKeys)
    {
        _routeKeys.ExceptWith(removedKeys);
        _routeKeys.UnionWith(put.Select(static entry => entry.Key));
        router.Apply(put, removedKeys);
    }
}

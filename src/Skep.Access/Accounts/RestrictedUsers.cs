using Docker.Swarmkit.V1;
using Skep.Store;

namespace Skep.Access.Accounts;

/// <summary>
/// Tells whether a user has a role and is not an administrator of the whole cluster. Such a user may control tasks, and tasks share the
/// loopback with the machine's operator. Each call reads only the commits since the last one.
/// </summary>
/// <param name="store">Holds the users.</param>
public sealed class RestrictedUsers(ClusterStore store) : IDisposable
{
    // The subscription holds its commits while nobody calls.
    private const int MaxUnreadCommits = 256;

    private readonly Lock _gate = new();
    private HashSet<string> _ids = [];
    private StoreSubscription? _subscription;

    /// <summary>Whether there is such a user, as of the last commit that this manager has applied.</summary>
    public bool Exist()
    {
        lock (_gate)
        {
            while (_subscription is not null && _subscription.Commits.TryRead(out StoreCommit? commit))
            {
                Observe(commit);
            }
            if (_subscription is not { Commits.Completion.IsCompleted: false })
            {
                _subscription?.Dispose();
                (_ids, _subscription) = store.ReadAndSubscribe(
                    static view => StoredAccounts.Resources(view).Where(StoredAccounts.IsRestricted).Select(static r => r.Id).ToHashSet(),
                    MaxUnreadCommits);
            }
            return _ids.Count > 0;
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _subscription?.Dispose();
        }
    }

    private void Observe(StoreCommit commit)
    {
        foreach (StoreChange change in commit.Changes)
        {
            if (change.Object is Resource resource)
            {
                _ = change.Kind != StoreChangeKind.Remove && StoredAccounts.IsRestricted(resource)
                    ? _ids.Add(resource.Id)
                    : _ids.Remove(resource.Id);
            }
        }
    }
}

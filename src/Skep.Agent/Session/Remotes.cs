using Docker.Swarmkit.V1;
using Skep.Identity.Files;

namespace Skep.Agent.Session;

/// <summary>
/// The managers that this node can connect to. Session messages replace the list, and the results of calls change how often each manager is
/// chosen. Thread-safe. Source of the weights: moby/swarmkit remotes/remotes.go.
/// </summary>
public sealed class Remotes
{
    /// <summary>How much a successful call adds to a manager's weight, and the initial weight.</summary>
    public const int DefaultWeight = 10;

    private const int MinWeight = -50;
    private const int MaxWeight = 50;
    private const int MaxManagers = 1000;

    private readonly Lock _gate = new();
    private readonly Random _random;
    private readonly Action<IReadOnlyList<KnownManager>>? _save;
    private readonly KnownManager? _hint;
    private readonly Dictionary<KnownManager, int> _weights = [];

    /// <summary>The managers that have failed in this round: each manager is tried once before any is tried again.</summary>
    private readonly HashSet<KnownManager> _failed = [];
    private int _failures;
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Creates the list with the first managers.</summary>
    /// <param name="initial">The managers from <c>state.json</c> or <c>--join-addr</c>.</param>
    /// <param name="random">A seeded generator, which chooses the manager.</param>
    /// <param name="save">Called with the whole list after each change, to save it; must not throw.</param>
    /// <param name="hint">
    /// The address of a manager that may be missing in the list. While no manager in the list responds, every other attempt uses this
    /// address. Session messages do not replace it, because a DNS name can lead to a manager whose address has changed.
    /// </param>
    public Remotes(
        IEnumerable<KnownManager> initial, Random random, Action<IReadOnlyList<KnownManager>>? save = null, KnownManager? hint = null)
    {
        _random = random;
        _save = save;
        _hint = hint;
        foreach (KnownManager manager in initial)
        {
            _weights[manager] = DefaultWeight;
        }
    }

    /// <summary>The current managers.</summary>
    public IReadOnlyList<KnownManager> All
    {
        get
        {
            lock (_gate)
            {
                return [.. _weights.Keys];
            }
        }
    }

    /// <summary>The managers other than this one, those with the highest weight first.</summary>
    public IReadOnlyList<KnownManager> Besides(KnownManager manager)
    {
        lock (_gate)
        {
            return [.. _weights.OrderByDescending(static w => w.Value).Select(static w => w.Key)
                .Where(m => m.Address != manager.Address && (manager.NodeId.Length == 0 || m.NodeId != manager.NodeId))];
        }
    }

    /// <summary>
    /// Replaces the list by the one from a manager. An empty list is ignored, because the node could not connect any more.
    /// </summary>
    public void Replace(IEnumerable<WeightedPeer> managers)
    {
        var seen = managers.Take(MaxManagers)
            .Where(m => !string.IsNullOrEmpty(m.Peer?.Addr))
            .Select(m => (Manager: new KnownManager(m.Peer.NodeId, m.Peer.Addr), Weight: (int)Math.Clamp(m.Weight, MinWeight, MaxWeight)))
            .ToList();
        if (seen.Count == 0)
        {
            return;
        }

        Change(() =>
        {
            bool changed = false;
            foreach (KnownManager? gone in _weights.Keys.Except(seen.Select(s => s.Manager)).ToList())
            {
                changed |= _weights.Remove(gone);
            }

            foreach ((KnownManager? manager, int weight) in seen)
            {
                changed |= !_weights.TryGetValue(manager, out int before);
                _weights[manager] = Math.Max(before, weight);
            }

            return changed;
        });
    }

    /// <summary>Adds a manager from another source, such as this node itself.</summary>
    public void Add(KnownManager manager)
    {
        Change(() => _weights.TryAdd(manager, DefaultWeight));
    }

    /// <summary>Removes a manager from the list.</summary>
    public void Remove(KnownManager manager) => Change(() => _weights.Remove(manager));

    /// <summary>Records whether a call to a manager succeeded.</summary>
    /// <returns>Whether all known managers have failed since the last success, or since this method last returned true.</returns>
    public bool Observe(KnownManager manager, bool succeeded)
    {
        lock (_gate)
        {
            _failures = succeeded ? 0 : _failures + 1;
            if (_weights.TryGetValue(manager, out int weight))
            {
                _weights[manager] = Math.Clamp(weight + (succeeded ? DefaultWeight : -DefaultWeight), MinWeight, MaxWeight);
            }

            if (succeeded)
            {
                _failed.Clear();
                return false;
            }

            _failed.Add(manager);
            bool haveAllFailed = _weights.Keys.All(_failed.Contains);
            if (haveAllFailed)
            {
                _failed.Clear();
            }

            return haveAllFailed;
        }
    }

    /// <summary>
    /// Chooses a manager that has not failed in this round, and prefers those with a higher weight; null if none is known.
    /// </summary>
    public KnownManager? Select()
    {
        lock (_gate)
        {
            if (_weights.Count == 0 || (_hint is not null && _failures % 2 == 1))
            {
                return _hint;
            }

            // After the list was replaced, it may contain only managers that have failed.
            List<KeyValuePair<KnownManager, int>> left = [.. _weights.Where(w => !_failed.Contains(w.Key))];
            left = left.Count > 0 ? left : [.. _weights];

            // Shifted so that the worst manager still has a chance: it may be the only one running.
            int ticket = _random.Next(left.Sum(static w => w.Value - MinWeight + 1));
            foreach ((KnownManager manager, int weight) in left)
            {
                ticket -= weight - MinWeight + 1;
                if (ticket < 0)
                {
                    return manager;
                }
            }

            return left[^1].Key;
        }
    }

    /// <summary>Completes at the next change of the list.</summary>
    public Task NextChangeAsync(CancellationToken ct)
    {
        lock (_gate)
        {
            return _changed.Task.WaitAsync(ct);
        }
    }

    private void Change(Func<bool> change)
    {
        TaskCompletionSource? signal = null;
        lock (_gate)
        {
            if (change())
            {
                _save?.Invoke([.. _weights.Keys]);
                signal = _changed;
                _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
            }
        }

        signal?.SetResult();
    }
}

using Skep.Manager.Shares;
using Skep.Scheduling;
using Skep.Store;

namespace Skep.Manager.Scheduling;

/// <summary>
/// The fleet as the leader's scheduler knows it. Others read it, so they see what the scheduler sees and need not sum all tasks of the
/// cluster. One of them, the loop that serves frameworks, also joins it and claims capacity in it. Thread-safe.
/// </summary>
public sealed class SharedFleet
{
    private readonly List<(SwarmTask Task, bool IsRelease)> _claims = [];
    private int _confirmed;
    private bool _isLoading;
    private Fleet? _fleet;

    // It survives a restart of the scheduler, so that frameworks keep their streams.
    private Fleet? _joined;
    private volatile Action? _changed;

    /// <summary>The scheduler holds this while it uses the fleet; others hold it only for a moment.</summary>
    internal Lock Gate { get; } = new();

    /// <summary>
    /// Whether the scheduler, which holds the gate, must wait. Capacity whose release is not stored yet would be allocated twice if the
    /// leader died between the scheduler's write and the other.
    /// </summary>
    internal bool AwaitsRelease => _claims.Skip(_confirmed).Any(static claim => claim.IsRelease);

    /// <summary>Joins the fleet, if the scheduler runs.</summary>
    /// <param name="changed">Called after the scheduler has started, or has changed the fleet; also if the result is false.</param>
    public bool TryJoin(Action changed)
    {
        lock (Gate)
        {
            (_joined, _changed) = (_fleet, changed);
            return _joined is not null;
        }
    }

    /// <summary>Leaves the fleet. Unconfirmed claims and releases are kept only if they are in the store.</summary>
    public void Leave(ClusterStore store)
    {
        lock (Gate)
        {
            foreach ((SwarmTask task, bool isRelease) in _claims.Skip(_confirmed))
            {
                if (store.Read(view => IsStored(view, task)) == isRelease)
                {
                    Apply(_joined!, task, !isRelease);
                }
            }
            _claims.Clear();
            (_joined, _changed, _confirmed) = (null, null, 0);
        }
    }

    /// <summary>For the joined party: uses the fleet under the scheduler's lock.</summary>
    public T Use<T>(Func<Fleet, T> use)
    {
        lock (Gate)
        {
            return use(_joined!);
        }
    }

    /// <summary>For the joined party: counts a task on its node before it is stored, so that no other task takes its resources.</summary>
    public void Claim(SwarmTask task) => Note(task, isRelease: false);

    /// <summary>For the joined party: frees a task's resources before its removal is stored.</summary>
    public void Release(SwarmTask task) => Note(task, isRelease: true);

    /// <summary>Records that all claims and releases are stored.</summary>
    public void ConfirmClaims()
    {
        lock (Gate)
        {
            // A scheduler that is loading may have read the store before they were.
            if (!_isLoading)
            {
                _claims.Clear();
            }
            _confirmed = _claims.Count;
        }
    }

    /// <summary>Records that the scheduler is about to read the store for a new fleet.</summary>
    internal void BeginLoading()
    {
        lock (Gate)
        {
            _isLoading = true;
        }
    }

    /// <summary>Starts sharing a fleet; null stops sharing.</summary>
    internal void Set(Fleet? fleet)
    {
        lock (Gate)
        {
            _fleet = fleet;
            if (fleet is not null && _joined is not null)
            {
                _joined = fleet;
                _claims.ForEach(claim => Apply(fleet, claim.Task, claim.IsRelease));
            }
            _claims.RemoveRange(0, _confirmed);
            (_confirmed, _isLoading) = (0, false);
        }
        NoteChange();
    }

    /// <summary>Notifies the joined party that the scheduler has changed the fleet.</summary>
    internal void NoteChange() => _changed?.Invoke();

    /// <summary>Copies something from the fleet.</summary>
    /// <exception cref="Grpc.Core.RpcException">No scheduler runs on this manager.</exception>
    internal T Read<T>(Func<Fleet, T> copy)
    {
        lock (Gate)
        {
            return _fleet is { } fleet
                ? copy(fleet)
                : throw Refusal.Precondition("the scheduler has not started on this manager yet: try again shortly");
        }
    }

    /// <summary>Like <see cref="Read"/>, but returns null if no scheduler is running.</summary>
    internal T? TryRead<T>(Func<Fleet, T?> copy)
        where T : class
    {
        lock (Gate)
        {
            return _fleet is { } fleet ? copy(fleet) : null;
        }
    }

    private static bool IsStored(IStoreView view, SwarmTask task) => ReservationHold.KeyOf(task) is { } key
        ? StoredShares.Reservations.Find(view, key) is not null
        : view.Get<SwarmTask>(task.Id) is not null;

    private static void Apply(Fleet fleet, SwarmTask task, bool isRelease)
    {
        if (isRelease)
        {
            fleet.Remove(task.Id);
        }
        else
        {
            fleet.Put(task);
        }
    }

    private void Note(SwarmTask task, bool isRelease)
    {
        lock (Gate)
        {
            _claims.Add((task, isRelease));
            Apply(_joined!, task, isRelease);
        }
    }
}

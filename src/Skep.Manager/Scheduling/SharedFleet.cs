using Skep.Manager.Shares;
using Skep.Scheduling;
using Skep.Store;

namespace Skep.Manager.Scheduling;

/// <summary>
/// The fleet as the leader's scheduler knows it. Others read it, so they see what the scheduler sees and need not add up all tasks of the
/// cluster. One of them, the loop that serves frameworks, also joins it and claims room in it. Thread-safe.
/// </summary>
public sealed class SharedFleet
{
    private readonly List<(SwarmTask Task, bool IsRelease)> _claims = [];
    private int _confirmed;
    private bool _isLoading;
    private Fleet? _fleet;

    // It outlasts a restart of the scheduler, so that frameworks keep their streams.
    private Fleet? _joined;
    private volatile Action? _changed;

    /// <summary>The scheduler holds this while it uses the fleet; others hold it only for a moment.</summary>
    internal Lock Gate { get; } = new();

    /// <summary>
    /// Whether the scheduler, which holds the gate, must wait. Room that is released but not stored as such would be given out twice if the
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

    /// <summary>Leaves the fleet. Of the claims and releases that are not confirmed, only those stay that the store has.</summary>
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

    /// <summary>For who has joined: uses the fleet while the scheduler does not.</summary>
    public T Use<T>(Func<Fleet, T> use)
    {
        lock (Gate)
        {
            return use(_joined!);
        }
    }

    /// <summary>For who has joined: counts a task on its node before it is stored, so that no other gets its room.</summary>
    public void Claim(SwarmTask task) => Note(task, isRelease: false);

    /// <summary>For who has joined: frees what a task holds before its removal is stored.</summary>
    public void Release(SwarmTask task) => Note(task, isRelease: true);

    /// <summary>Notes that all claims and releases are stored.</summary>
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

    /// <summary>Notes that the scheduler is about to read the store for a new fleet.</summary>
    internal void BeginLoading()
    {
        lock (Gate)
        {
            _isLoading = true;
        }
    }

    /// <summary>Begins to share a fleet; null ends it.</summary>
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

    /// <summary>Tells who has joined that the scheduler has changed the fleet.</summary>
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

    /// <summary>As <see cref="Read"/>, but null where no scheduler runs.</summary>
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

using Skep.Coordination.Client.Recipes;

namespace Skep.Acceptance.Coordination.Storms;

/// <summary>
/// The resource that a lock guards. It rejects a fencing token below the highest it has seen, as Chubby's servers do with sequencers. A
/// rejected client must already have been notified that it may have lost the lock, and no two clients may believe that they hold it at the
/// same time.
/// </summary>
internal sealed class GuardedResource(string name, Findings findings)
{
    private readonly Lock _gate = new();
    private readonly List<LockHandle> _believers = [];
    private long _highest;
    private int _refused;

    public int Holders { get; private set; }

    public int Refused => _refused;

    /// <summary>A holder begins.</summary>
    public void Enter(LockHandle holder)
    {
        lock (_gate)
        {
            Holders++;
            foreach (LockHandle other in _believers.Where(b => !b.LostToken.IsCancellationRequested))
            {
                findings.Fault($"{name} is held twice: by {holder.FencingToken:x} and still by {other.FencingToken:x}");
            }
            if (holder.FencingToken <= _highest && !holder.LostToken.IsCancellationRequested)
            {
                findings.Fault($"{name}: token {holder.FencingToken:x} came after {_highest:x}");
            }
            _believers.Add(holder);
            Write(holder);
        }
    }

    /// <summary>Does something that only a holder may.</summary>
    public void Write(LockHandle holder)
    {
        lock (_gate)
        {
            if (holder.FencingToken >= _highest)
            {
                _highest = holder.FencingToken;
                return;
            }
            _refused++;
            if (!holder.LostToken.IsCancellationRequested)
            {
                findings.Fault($"{name}: {holder.FencingToken:x} believes that it holds what {_highest:x} has had since");
            }
        }
    }

    /// <summary>A holder ends; only then does it give the lock back.</summary>
    public void Leave(LockHandle holder)
    {
        lock (_gate)
        {
            _believers.Remove(holder);
        }
    }
}

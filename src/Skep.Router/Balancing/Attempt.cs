using System.Diagnostics.CodeAnalysis;

namespace Skep.Router.Balancing;

/// <summary>A request's place at a backend. It is reused, so that a request needs no timer and no allocation for its timeout.</summary>
[SuppressMessage("Design", "CA1001", Justification = "A token source without a timer or links holds no resource.")]
internal sealed class Attempt
{
    private CancellationTokenSource _timeout = new();

    public Attempt() => Node = new LinkedListNode<Attempt>(this);

    /// <summary>In its backend's list while the response's headers are outstanding.</summary>
    public LinkedListNode<Attempt> Node { get; }

    /// <summary>Whether the backend counts it as a request in flight.</summary>
    public bool IsCounted { get; set; }

    /// <summary>Null for none.</summary>
    public TimeSpan? Timeout { get; private set; }

    /// <summary>Whether another task may get the request too.</summary>
    public bool MayRepeat { get; private set; }

    /// <summary>Whether it was canceled in order to be repeated, because the task's node is down.</summary>
    public bool IsAbandoned { get; private set; }

    /// <summary>When it started, or last moved a part of the request's body.</summary>
    public long ProgressAt { get; set; }

    public CancellationToken TimedOut => _timeout.Token;

    public void Reset(long now, TimeSpan? timeout, bool mayRepeat)
    {
        (ProgressAt, Timeout, MayRepeat, IsAbandoned) = (now, timeout, mayRepeat, false);
        if (_timeout.IsCancellationRequested)
        {
            _timeout = new CancellationTokenSource();
        }
    }

    /// <summary>Runs no callback on the caller's thread.</summary>
    public void TimeOut() => _ = _timeout.CancelAsync();

    public void Abandon()
    {
        IsAbandoned = true;
        TimeOut();
    }
}

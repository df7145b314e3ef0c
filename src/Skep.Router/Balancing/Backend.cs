using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;
using Skep.V1;

namespace Skep.Router.Balancing;

/// <summary>One port of one task: its connections, its requests in flight and its health.</summary>
/// <remarks>
/// A slow request does not prove that a task is frozen, so silence only starts a probe. One timer, which runs only while there is
/// something to watch, starts the probes and enforces the timeouts of all requests.
/// </remarks>
/// <param name="pool">Without a route to it, a failure is neither probed nor reported.</param>
/// <param name="recovered">Called when a task that was unreachable accepts connections.</param>
[SuppressMessage("Design", "CA1001", Justification = "Withdrawing the task closes its connections, once its requests allow it.")]
internal sealed class Backend(RouteTaskEntry task, BackendPool pool, RouterOptions options, TaskHealthBoard board, Action recovered)
{
    private const int MaxTicksBetweenProbes = 4;

    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);

    private readonly int _port = pool.Port.Number;
    private readonly Lock _gate = new();
    private readonly LinkedList<Attempt> _waiting = [];
    private HttpMessageInvoker? _connections;
    private TaskCompletionSource? _drained;
    private ITimer? _timer;
    private long? _silentSince;
    private bool _isProbing;
    private int _failedProbes;
    private int _ticksUntilProbe;

    public RouteTaskEntry Entry { get; private set; } = task;

    /// <summary>The start of its URLs. The authority is the Host header of requests that do not pass on the client's.</summary>
    public string Origin { get; } = (pool.Port.IsTls ? "https" : "http") + task.HostAddress switch
    {
        "" => $"://127.0.0.1:{pool.Port.Number}",
        string address => address.Contains(':') ? $"://[{address}]:{pool.Port.Number}" : $"://{address}:{pool.Port.Number}",
    };

    /// <summary>The value of a sticky cookie that leads here, on every router. It does not reveal the task's ID.</summary>
    public string StickyId => field ??= Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(Entry.TaskId)), 0, 8);

    public TaskHealth Health { get; private set; }

    /// <summary>The requests in flight, without WebSockets and event streams.</summary>
    public int Requests { get; private set; }

    public void Update(RouteTaskEntry entry)
    {
        lock (_gate)
        {
            Entry = entry;
            if (!entry.Serving)
            {
                ResetHealth();
                CloseIfWithdrawn();
            }
        }
    }

    /// <summary>Counts a request until <see cref="End"/>. Returns the connections to send it on; null if the task is withdrawn.</summary>
    public HttpMessageInvoker? TryBegin(Attempt attempt)
    {
        lock (_gate)
        {
            if (!Entry.Serving)
            {
                return null;
            }
            Requests++;
            attempt.IsCounted = true;
            _waiting.AddLast(attempt.Node);
            _silentSince ??= attempt.ProgressAt;
            Watch();
            return _connections ??= new HttpMessageInvoker(TaskConnector.CreatePool((_, ct) => ConnectAsync(ct), verifiesServer: false));
        }
    }

    /// <param name="isEndless">Whether the response is a stream that neither balancing nor draining waits for.</param>
    public void Responded(Attempt attempt, bool isEndless)
    {
        lock (_gate)
        {
            _silentSince = null;
            if (Health == TaskHealth.Unresponsive)
            {
                SetHealth(TaskHealth.Healthy, "");
            }
            Release(attempt, isEndless);
        }
    }

    public void End(Attempt attempt)
    {
        lock (_gate)
        {
            Release(attempt, isFinished: true);
        }
    }

    public Task UntilDrainedAsync()
    {
        lock (_gate)
        {
            return Requests == 0 ? Task.CompletedTask : (_drained ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }
    }

    private void Release(Attempt attempt, bool isFinished)
    {
        if (attempt.Node.List is not null)
        {
            _waiting.Remove(attempt.Node);
            CloseIfWithdrawn();
        }
        if (isFinished && attempt.IsCounted)
        {
            attempt.IsCounted = false;
            if (--Requests == 0)
            {
                _drained?.SetResult();
                _drained = null;
            }
        }
    }

    // Disposing closes the idle connections at once, and the others when their responses end.
    private void CloseIfWithdrawn()
    {
        if (!Entry.Serving && _waiting.Count == 0)
        {
            if (_connections is { } connections)
            {
                ThreadPool.QueueUserWorkItem(static closed => closed.Dispose(), connections, preferLocal: false);
            }
            _timer?.Dispose();
            (_connections, _timer) = (null, null);
        }
    }

    private async ValueTask<Stream> ConnectAsync(CancellationToken ct)
    {
        try
        {
            Stream stream = await TaskConnector.ConnectAsync(options, Entry, _port, ct);
            lock (_gate)
            {
                if (Health == TaskHealth.Unreachable)
                {
                    SetHealth(TaskHealth.Healthy, "");
                }
            }
            return stream;
        }
        catch (TaskUnreachableException e)
        {
            lock (_gate)
            {
                SetHealth(TaskHealth.Unreachable, e.Message);
            }
            throw;
        }
    }

    private void ResetHealth()
    {
        (Health, _silentSince, _failedProbes) = (TaskHealth.Healthy, null, 0);
        board.Set(Entry, _port, null);
    }

    private void SetHealth(TaskHealth health, string problem)
    {
        TaskHealth previous = Health;
        if (health == previous || !Entry.Serving)
        {
            return;
        }
        Health = health;
        if (health == TaskHealth.Healthy)
        {
            (_failedProbes, _ticksUntilProbe) = (0, 0);
            board.Log.TaskRecovered(Entry.Name, _port);
            board.Set(Entry, _port, null);
        }
        else
        {
            board.Log.TaskFailing(Entry.Name, _port, problem);
            board.Set(Entry, _port, problem);
            Watch();
        }
        if (previous == TaskHealth.Unreachable)
        {
            recovered();
        }
    }

    private void Watch() => _timer ??= options.Time.CreateTimer(static backend => ((Backend)backend!).OnTick(), this, Tick, Tick);

    private void OnTick()
    {
        // A node may be down only for the managers, so its requests wait unless another task can take them.
        bool isReplaced = Entry.IsNodeDown && pool.Choose(avoided: null) is not null;
        long? silentSince;
        lock (_gate)
        {
            long now = options.Time.GetTimestamp();
            foreach (Attempt attempt in _waiting)
            {
                if (isReplaced && attempt.MayRepeat)
                {
                    attempt.Abandon();
                }
                else if (options.Time.GetElapsedTime(attempt.ProgressAt, now) >= attempt.Timeout)
                {
                    attempt.TimeOut();
                }
            }
            if (pool.Routes == 0)
            {
                ResetHealth();
            }
            if (Health == TaskHealth.Healthy && _silentSince is null && _waiting.Count == 0)
            {
                _timer?.Dispose();
                _timer = null;
                return;
            }
            bool isDue = Health == TaskHealth.Healthy
                ? _silentSince is { } since && options.Time.GetElapsedTime(since, now) >= RouterLimits.SilenceBeforeProbe
                : --_ticksUntilProbe <= 0;
            if (!isDue || _isProbing || !Entry.Serving)
            {
                return;
            }
            (_isProbing, silentSince) = (true, _silentSince);
        }
        _ = ProbeAsync(silentSince);
    }

    private async Task ProbeAsync(long? silentSince)
    {
        TaskHealth health;
        string problem;
        try
        {
            (health, problem) = await TaskConnector.ProbeAsync(options, Entry, pool.Port);
        }
        catch (Exception e)
        {
            board.Log.Unexpected($"probing task {Entry.Name}", e);
            (health, problem) = (TaskHealth.Unreachable, e.Message);
        }
        lock (_gate)
        {
            _isProbing = false;

            // A response that arrived during the probe outweighs it.
            if (Health != TaskHealth.Healthy || (_silentSince is not null && _silentSince == silentSince))
            {
                _silentSince = null;
                _ticksUntilProbe = health == TaskHealth.Healthy ? 0 : Math.Min(++_failedProbes, MaxTicksBetweenProbes);
                SetHealth(health, problem);
            }
        }
    }
}

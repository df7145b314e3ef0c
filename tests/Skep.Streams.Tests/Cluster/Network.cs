namespace Skep.Streams.Tests.Cluster;

/// <summary>
/// Connections as TCP has them: in order, delayed while a direction is blocked, and broken when the keepalive gives up after 5 s.
/// </summary>
internal sealed class Network
{
    private static readonly TimeSpan Keepalive = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan CheckPeriod = TimeSpan.FromMilliseconds(20);

    private readonly Scheduler _scheduler;
    private readonly HashSet<(string From, string To)> _blocked = [];
    private readonly List<Func<bool>> _connections = [];

    public Network(Scheduler scheduler)
    {
        _scheduler = scheduler;
        Check();
    }

    public void Block(string from, string to) => _blocked.Add((from, to));

    public void Heal() => _blocked.Clear();

    public bool Connects(SimulatedProcess one, SimulatedProcess other) => Passes(one, other) && Passes(other, one);

    public (End<T> Client, End<T> Server) Connect<T>(SimulatedProcess client, SimulatedProcess server)
        where T : class
    {
        End<T> one = new(this, client), other = new(this, server);
        (one.Peer, other.Peer) = (other, one);
        TimeSpan lastGood = _scheduler.Now;
        _connections.Add(() =>
        {
            bool isGood = !client.DiedSilently && !server.DiedSilently && Connects(client, server);
            lastGood = isGood ? _scheduler.Now : lastGood;
            if (_scheduler.Now - lastGood > Keepalive || (isGood && (client.IsDead || server.IsDead)))
            {
                one.Break();
                other.Break();
                return true;
            }

            one.Flush();
            other.Flush();
            return one.IsClosed && other.IsClosed;
        });
        return (one, other);
    }

    private bool Passes(SimulatedProcess from, SimulatedProcess to) => !_blocked.Contains((from.Machine, to.Machine));

    private void Check()
    {
        _connections.RemoveAll(static isOver => isOver());
        _scheduler.After(CheckPeriod, null, Check);
    }

    /// <summary>One end of a connection that carries messages.</summary>
    internal sealed class End<T>(Network network, SimulatedProcess process)
        where T : class
    {
        // A null message ends the connection.
        private readonly Queue<T?> _unsent = [];
        private readonly Queue<T?> _received = [];
        private TaskCompletionSource? _waiting;
        private TimeSpan _lastArrival;
        private bool _isBroken;

        public End<T> Peer { get; set; } = null!;

        public bool IsClosed { get; private set; }

        /// <summary>Called in this end's process when the connection is over.</summary>
        public Action OnEnded { get; set; } = static () => { };

        private SimulatedProcess Process => process;

        public void Send(T message)
        {
            if (IsClosed || _isBroken)
            {
                throw new IOException("the connection is closed");
            }

            if (!process.IsDead)
            {
                _unsent.Enqueue(message);
                Flush();
            }
        }

        /// <returns>null at the end.</returns>
        public async Task<T?> ReceiveAsync(CancellationToken ct)
        {
            while (_received.Count == 0 && !IsClosed && !_isBroken)
            {
                TaskCompletionSource waiting = _waiting = new TaskCompletionSource();
                using CancellationTokenRegistration cancel = ct.Register(() => waiting.TrySetCanceled(ct));
                await waiting.Task;
            }

            return IsClosed || _received.Count == 0 ? throw new IOException("the connection is broken")
                : _received.Peek() is null ? null : _received.Dequeue();
        }

        public void Close()
        {
            if (!IsClosed)
            {
                IsClosed = true;
                _unsent.Enqueue(null);
                Flush();
                network._scheduler.After(TimeSpan.Zero, process, Wake);
            }
        }

        public void Break() => network._scheduler.After(TimeSpan.Zero, process, () =>
        {
            _isBroken = true;
            OnEnded();
            Wake();
        });

        public void Flush()
        {
            Scheduler scheduler = network._scheduler;
            while (!process.DiedSilently && network.Passes(process, Peer.Process) && _unsent.TryDequeue(out T? message))
            {
                TimeSpan arrival = scheduler.Now + scheduler.Between(0.1, scheduler.Random.Next(20) == 0 ? 30 : 2);
                _lastArrival = arrival > _lastArrival ? arrival : _lastArrival;
                scheduler.After(_lastArrival - scheduler.Now, Peer.Process, () => Peer.Arrive(message));
            }
        }

        public void Arrive(T? message)
        {
            _received.Enqueue(message);
            if (message is null)
            {
                OnEnded();
            }

            Wake();
        }

        private void Wake() => _waiting?.TrySetResult();
    }
}

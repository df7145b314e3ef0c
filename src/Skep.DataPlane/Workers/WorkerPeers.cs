using Skep.DataPlane.Balancing.Flows;
using Skep.DataPlane.Buffers;
using Skep.DataPlane.Ports;

namespace Skep.DataPlane.Workers;

/// <summary>
/// The other workers from the view of one of them. Frames are copied when they are handed over, so that each worker keeps its own buffers.
/// </summary>
internal sealed class WorkerPeers : IDisposable
{
    private readonly Mailbox _own;
    private readonly Mailbox[] _theirs;
    private readonly FrameRing[] _from;
    private readonly FrameRing[] _to;
    private readonly bool[] _written;

    private WorkerPeers(int number, Mailbox[] mailboxes, IEnumerable<FlowTable> flows, long startTimestamp)
    {
        (Number, StartTimestamp, _own) = (number, startTimestamp, mailboxes[number]);
        int[] others = [.. Enumerable.Range(0, mailboxes.Length).Where(other => other != number)];
        _theirs = [.. others.Select(other => mailboxes[other])];
        _from = [.. _own.Rings];
        // A mailbox has no ring for its owner, so the index of later workers is one lower.
        _to = [.. others.Select(other => mailboxes[other].Rings[number < other ? number : number - 1])];
        _written = new bool[_to.Length];
        Flows = [.. flows.Where((_, other) => other != number)];
    }

    public int Number { get; }

    /// <summary>The common time origin of all workers, so that they can compare times that they have stored for neighbors.</summary>
    public long StartTimestamp { get; }

    /// <summary>The number of other workers. They are identified by an index from 0.</summary>
    public int Count => _to.Length;

    /// <summary>The flows of the other workers, in the same order.</summary>
    public IReadOnlyList<FlowTable> Flows { get; }

    /// <summary>The descriptor that wakes this worker.</summary>
    public int WaitDescriptor => _own.WaitDescriptor;

    /// <summary>
    /// Connects workers with each other, before the first of them runs. Each worker disposes its own object, after all have stopped.
    /// </summary>
    /// <exception cref="IOException">The kernel refuses to create file descriptors.</exception>
    public static void Connect(IReadOnlyList<IBalancerWorker> workers, int frameBytes, TimeProvider time)
    {
        List<Mailbox> mailboxes = [];
        try
        {
            while (mailboxes.Count < workers.Count)
            {
                mailboxes.Add(new Mailbox(workers.Count - 1, frameBytes));
            }
        }
        catch
        {
            mailboxes.ForEach(static m => m.Dispose());
            throw;
        }
        long start = time.GetTimestamp();
        for (int number = 0; number < workers.Count; number++)
        {
            workers[number].Join(new WorkerPeers(number, [.. mailboxes], workers.Select(static w => w.FlowTable), start));
        }
    }

    /// <summary>Hands over a frame to another worker; call <see cref="Ring"/> afterwards to wake it.</summary>
    /// <returns>False if too many frames are waiting there; this one is lost then.</returns>
    public bool TryHandOver(int peer, ReadOnlySpan<byte> frame, int port)
    {
        bool taken = _to[peer].TryWrite(frame, port);
        _written[peer] |= taken;
        return taken;
    }

    /// <summary>Wakes the workers that sleep and have received frames.</summary>
    public void Ring()
    {
        for (int peer = 0; peer < _written.Length; peer++)
        {
            if (_written[peer])
            {
                _written[peer] = false;
                _theirs[peer].Ring();
            }
        }
    }

    /// <summary>Receives frames that another worker has handed over; all come from one port.</summary>
    /// <param name="peer">The index of the other worker.</param>
    /// <param name="pool">The pool for the frames; if it has no free buffer, they stay in the ring.</param>
    /// <param name="burst">Receives the frames.</param>
    /// <param name="port">The port where the frames arrived.</param>
    public int TakeOver(int peer, PacketPool pool, Span<Packet> burst, out int port)
    {
        FrameRing ring = _from[peer];
        port = 0;
        int count = 0;
        while (count < burst.Length && ring.TryPeek(out ReadOnlySpan<byte> frame, out int from) && (count == 0 || from == port)
            && pool.TryCopy(frame, out burst[count]))
        {
            port = from;
            ring.Advance();
            count++;
        }
        return count;
    }

    /// <inheritdoc cref="Mailbox.Sleep"/>
    public void Sleep(ReadOnlySpan<int> descriptors, int timeoutMs) => _own.Sleep(descriptors, timeoutMs);

    public void Dispose() => _own.Dispose();
}

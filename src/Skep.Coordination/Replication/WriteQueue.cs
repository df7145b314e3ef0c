using System.Buffers;

namespace Skep.Coordination.Replication;

/// <summary>
/// Carries writes to the group: a member's own to the leader, and on the leader those of all members into commands. Writes that arrive
/// while a command is in flight are batched into the next, so the syncs per write fall as the load rises. Writes may be lost here: a member
/// resends those that it does not see applied. Thread-safe.
/// </summary>
internal sealed class WriteQueue
{
    /// <summary>The first byte of a message that carries writes to the leader.</summary>
    public const byte AsideKind = 1;

    private const int MaxInFlight = 4;
    private const int MaxCommandSizeBytes = 1024 * 1024;
    private const int MaxWaitingSizeBytes = 64 * 1024 * 1024;

    /// <summary>
    /// If the last command took less than this, writes wait until the command in flight is decided. On a slow network that would take too
    /// long, so several commands are in flight there.
    /// </summary>
    private const long LongRoundMs = 5;

    private readonly Lock _gate = new();
    private readonly Lock _sending = new();
    private readonly Lock _proposing = new();
    private readonly Queue<ReadOnlyMemory<byte>> _waiting = new();
    private readonly HashSet<ulong> _waitingMembers = [];
    private ArrayBufferWriter<byte> _out = new();
    private ArrayBufferWriter<byte> _taken = new();
    private readonly IConsensus _consensus;
    private readonly Func<long> _nowMs;
    private readonly Func<long> _wallMs;
    private readonly bool _enforcesQuotas;
    private readonly Action? _startDelayTimer;
    private readonly Action _decided;
    private readonly Queue<(long SinceMs, int Writes)> _inFlight = new();
    private readonly BatchDelay _delay = new();
    private int _waitingWrites;
    private long _waitingSizeBytes;
    private long _lastRoundMs;

    /// <param name="nowMs">A monotonic clock, in ms.</param>
    /// <param name="wallMs">The time of day, in ms since 1970: commands carry the leader's.</param>
    /// <param name="enforcesQuotas">Whether hard quotas refuse writes while this member leads.</param>
    /// <param name="startDelayTimer">
    /// Schedules <see cref="EndDelay"/> on another thread after <see cref="BatchDelay.TimeoutMs"/>; null disables the batch delay.
    /// </param>
    public WriteQueue(
        IConsensus consensus, Func<long> nowMs, Func<long> wallMs, bool enforcesQuotas = false, Action? startDelayTimer = null)
    {
        (_consensus, _nowMs, _wallMs, _enforcesQuotas, _startDelayTimer) = (consensus, nowMs, wallMs, enforcesQuotas, startDelayTimer);
        _decided = Decided;
    }

    /// <summary>Writes that were dropped since the queue was full.</summary>
    public long Dropped { get; private set; }

    /// <summary>Adds one of this member's writes; it leaves with the next <see cref="Flush"/>.</summary>
    public void Add(ReadOnlySpan<byte> write)
    {
        lock (_gate)
        {
            _out.Write(write);
        }
    }

    /// <summary>
    /// Sends the added writes to the leader. Without a leader they are dropped, and the member resends them to the next one.
    /// </summary>
    public void Flush()
    {
        bool isProposed = false;
        lock (_sending)
        {
            while (Take() is { } taken)
            {
                try
                {
                    GroupStatus status = _consensus.GroupStatus;
                    if (status.Leads || status.LeaderId != 0)
                    {
                        isProposed |= Send(taken.WrittenMemory, status);
                    }
                }
                finally
                {
                    // Even after an error: writes that could not be sent must not be sent later, before those that follow them.
                    taken.ResetWrittenCount();
                    if (taken.Capacity > MaxCommandSizeBytes)
                    {
                        _taken = new();
                    }
                }
            }
        }
        if (isProposed)
        {
            _consensus.ProposeQueued();
        }
    }

    // Sends writes in parts that fit into a command and a message, split between two writes. Returns whether a command was proposed.
    private bool Send(ReadOnlyMemory<byte> writes, GroupStatus status)
    {
        bool isProposed = false;
        ReadOnlyMemory<byte> rest = writes;
        while (rest.Length > 0)
        {
            ReadOnlyMemory<byte> part = rest;
            for (ReadOnlyMemory<byte> next = rest; Write.TryTake(ref next, out _); rest = next)
            {
                if (part.Length - next.Length > MaxCommandSizeBytes && rest.Length < part.Length)
                {
                    break;
                }
            }
            part = part[..^rest.Length];
            if (status.Leads)
            {
                isProposed |= Enqueue(part.ToArray());
            }
            else
            {
                byte[] aside = [AsideKind, .. part.Span];
                _consensus.SendAside(status.LeaderId, aside);
            }
        }
        return isProposed;
    }

    /// <summary>The batch delay has expired: proposes the waiting writes.</summary>
    public void EndDelay()
    {
        lock (_gate)
        {
            if (!_delay.IsAwaiting)
            {
                return;
            }
            _delay.EndWait();
        }
        if (Propose())
        {
            _consensus.ProposeQueued();
        }
    }

    /// <summary>
    /// Accepts another member's writes on the leader. The bytes belong to the queue from here on. The caller calls
    /// <see cref="IConsensus.ProposeQueued"/> afterwards.
    /// </summary>
    public void Receive(ulong from, ReadOnlyMemory<byte> writes) => Enqueue(writes, from);

    private bool Enqueue(ReadOnlyMemory<byte> writes, ulong? from = null)
    {
        lock (_gate)
        {
            if (_waitingSizeBytes + writes.Length > MaxWaitingSizeBytes)
            {
                Dropped++;
                return false;
            }
            _waiting.Enqueue(writes);
            if (from is { } member)
            {
                _waitingMembers.Add(member);
            }
            _waitingSizeBytes += writes.Length;
            _waitingWrites += Write.CountIn(writes);
        }
        return Propose();
    }

    private ArrayBufferWriter<byte>? Take()
    {
        lock (_gate)
        {
            if (_out.WrittenCount == 0)
            {
                return null;
            }
            (_out, _taken) = (_taken, _out);
            return _taken;
        }
    }

    private bool Propose()
    {
        bool isProposed = false;

        // One thread at a time, because commands must be proposed in order: the tree accepts only a session's next write, and the others
        // would be resent much later.
        lock (_proposing)
        {
            while (TakeCommand() is { } next)
            {
                _consensus.Propose(next.Command, next.AwaitedBy, _decided);
                isProposed = true;
            }
        }
        return isProposed;
    }

    private void Decided()
    {
        lock (_gate)
        {
            (long sinceMs, int writes) = _inFlight.Dequeue();
            long nowMs = _nowMs();
            _lastRoundMs = nowMs - sinceMs;
            _delay.Expect(writes, _waitingWrites, nowMs);
        }
        if (Propose())
        {
            _consensus.ProposeQueued();
        }
    }

    private (byte[] Command, ulong[] AwaitedBy)? TakeCommand()
    {
        lock (_gate)
        {
            long nowMs = _nowMs();
            bool isFast = _lastRoundMs < LongRoundMs;
            if (_waiting.Count == 0 || _inFlight.Count >= (isFast ? 1 : MaxInFlight) || (isFast && IsAwaitingMore(nowMs)))
            {
                return null;
            }
            int count = 0;
            int size = Write.HeadSizeBytes;
            foreach (ReadOnlyMemory<byte> writes in _waiting)
            {
                if (count > 0 && size + writes.Length > MaxCommandSizeBytes)
                {
                    break;
                }
                size += writes.Length;
                count++;
            }
            byte[] command = GC.AllocateUninitializedArray<byte>(size);
            Write.WriteHead(command, _wallMs(), _enforcesQuotas);
            int at = Write.HeadSizeBytes;
            int taken = 0;
            for (; count > 0; count--)
            {
                ReadOnlyMemory<byte> writes = _waiting.Dequeue();
                writes.CopyTo(command.AsMemory(at));
                at += writes.Length;
                taken += Write.CountIn(writes);
            }
            _inFlight.Enqueue((nowMs, taken));
            _waitingWrites -= taken;
            _waitingSizeBytes -= size - Write.HeadSizeBytes;
            ulong[] awaitedBy = [.. _waitingMembers];
            if (_waiting.Count == 0)
            {
                _waitingMembers.Clear();
            }
            return (command, awaitedBy);
        }
    }

    private bool IsAwaitingMore(long nowMs)
    {
        if (_startDelayTimer is null)
        {
            return false;
        }
        bool wasAwaiting = _delay.IsAwaiting;
        bool isAwaiting = _delay.Await(_waitingWrites, nowMs);
        if (isAwaiting && !wasAwaiting)
        {
            _startDelayTimer();
        }
        return isAwaiting;
    }
}

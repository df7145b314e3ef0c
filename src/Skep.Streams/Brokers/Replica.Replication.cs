using Skep.Kafka;
using Skep.Streams.Replication;
using Skep.Streams.Storage;

namespace Skep.Streams.Brokers;

/// <summary>A follower's connection to its leader, as the leader sees it.</summary>
internal interface IFollowerLink
{
    /// <summary>There is an answer for the follower; it is made when the connection has room.</summary>
    void Answer(Replica replica, ReplicaRequest request);
}

/// <summary>A follower's connection to its leader, as the follower sees it.</summary>
internal interface ILeaderLink
{
    /// <summary>There is something to ask the leader.</summary>
    void Ask(Replica replica);
}

/// <summary>A leader's answer, with what a follower's log needs beside the rules.</summary>
/// <param name="Answer">The answer.</param>
/// <param name="LogStart">The offset of the leader's first record.</param>
/// <param name="HasMore">Whether the leader has more records than it sends.</param>
internal readonly record struct LeaderAnswer(ReplicaAnswer Answer, long LogStart, bool HasMore);

internal sealed partial class Replica
{
    // The followers that have asked and wait for more records.
    private readonly Dictionary<int, (IFollowerLink Link, ReplicaRequest Request)> _followers = [];
    private ILeaderLink? _toLeader;
    private long _leaderWatermark;
    private bool _isUsed;

    /// <summary>The committed records that this replica lacks, as far as its leader has told it.</summary>
    public long Lag => Math.Max(0, _leaderWatermark - End);

    /// <summary>Follows the leader by a connection.</summary>
    public void Follow(ILeaderLink? link)
    {
        lock (_log.Gate)
        {
            _toLeader = link;
            AskLeader();
        }
    }

    /// <summary>The leader to follow; null if there is none.</summary>
    public int? LeaderToFollow => _follower is null ? null : State?.Leader;

    /// <summary>
    /// Whether this replica copies what was there before a move brought it here. With the last records it gets new ones as they come, and
    /// writes may wait for it.
    /// </summary>
    public bool IsCopying { get; private set; }

    /// <summary>What to ask the leader; null if there is nothing.</summary>
    public ReplicaRequest? NextRequest()
    {
        lock (_log.Gate)
        {
            return _log.IsBusy ? null : _follower?.Next(End, _log.Synced.Offset);
        }
    }

    /// <summary>Takes a leader's answer.</summary>
    /// <returns>Whether to ask again soon: one of both brokers does not know yet who leads.</returns>
    public bool Take(in LeaderAnswer leader, ReadOnlySpan<byte> records)
    {
        lock (_log.Gate)
        {
            ReplicaAnswer answer = leader.Answer;
            if (_follower is not { } follower || _log.IsBusy || !follower.IsFor(answer, End))
            {
                return false;
            }

            IsCopying = false;
            if (answer.Result == ReplicaResult.OtherEpoch)
            {
                return true;
            }

            if (leader.LogStart > End)
            {
                // The leader has deleted what comes next here.
                _log.Restart(leader.LogStart);
                return false;
            }

            if (answer.Result == ReplicaResult.Diverges)
            {
                _log.Cut(follower.CutAt(answer, End));
                return false;
            }

            if (records.Length > 0)
            {
                _isUsed = true;
                _log.Append(records);
            }

            _log.Delete(leader.LogStart);
            _leaderWatermark = answer.HighWatermark;
            IsCopying = leader.HasMore && State is { IsMoving: true } state && !state.InSync.Contains(_self!.Id)
                && !state.Before.Contains(_self.Id);
            HighWatermark = Math.Min(End, Math.Max(HighWatermark, answer.HighWatermark));
            if (leader.HasMore || _log.Synced == _log.End)
            {
                AskLeader();
            }

            return false;
        }
    }

    /// <summary>A follower asks.</summary>
    public void Ask(ReplicaRequest request, IFollowerLink link)
    {
        lock (_log.Gate)
        {
            if (_leader is not { } leader)
            {
                link.Answer(this, request);
                return;
            }

            ReplicaAnswer answer = leader.Fetch(request, _clock());
            Commit();
            if (answer.Result == ReplicaResult.Records && request.End >= End)
            {
                _followers[request.Broker] = (link, request);
                return;
            }

            _followers.Remove(request.Broker);
            link.Answer(this, request);
        }
    }

    /// <summary>A follower's connection has ended.</summary>
    public void Lose(IFollowerLink link)
    {
        lock (_log.Gate)
        {
            foreach ((int broker, (IFollowerLink Link, ReplicaRequest Request) waiting) in _followers)
            {
                if (waiting.Link == link)
                {
                    _leader?.Fetch(waiting.Request, _clock());
                    _followers.Remove(broker);
                }
            }
        }
    }

    /// <summary>Makes the answer for a follower.</summary>
    /// <param name="request">What it asked.</param>
    /// <param name="buffer">Takes the records.</param>
    /// <param name="length">Their bytes. If the next batch is longer than the buffer, minus its length.</param>
    /// <returns>null if another broker leads.</returns>
    public LeaderAnswer? MakeAnswer(ReplicaRequest request, Span<byte> buffer, out int length)
    {
        length = 0;
        LogView? view;
        ReplicaAnswer answer;
        long end, start;
        lock (_log.Gate)
        {
            if (_leader is not { } leader)
            {
                return null;
            }

            answer = leader.Answer(request);
            _isUsed = true;
            (end, start) = (End, Start);
            view = answer.Result == ReplicaResult.Records && request.End >= start ? _log.Find(request.End) : null;
        }

        if (view is { } found)
        {
            length = Read(found, buffer, end, out long next);
            return new LeaderAnswer(answer, start, HasMore: next < end);
        }

        return new LeaderAnswer(answer, start, HasMore: false);
    }

    // Whole batches below an offset. If the first one does not fit, minus its length.
    private int Read(LogView view, Span<byte> buffer, long limit, out long next)
    {
        int length = 0;
        next = -1;
        try
        {
            int count = view.File.Read(view.Position, buffer[..(int)Math.Min(buffer.Length, view.Length)]);
            length = PartitionLog.Trim(buffer[..count], limit, out next);
            if (length == 0 && RecordBatch.TryReadHeader(buffer[..count], out BatchHeader first) && first.Length > buffer.Length
                && first.BaseOffset < limit)
            {
                return -first.Length;
            }
        }
        catch (ObjectDisposedException)
        {
            // The file was closed in between, and is opened again by the next call.
        }

        // At the end of a segment, the next batch is in another file.
        if (length > 0 && length < view.Length)
        {
            lock (_log.Gate)
            {
                _log.Remember(next, view.Position + length);
            }
        }

        return length;
    }

    // A follower that waits has everything up to now, even if it asked long ago.
    private void HearFollowers()
    {
        foreach ((_, ReplicaRequest request) in _followers.Values)
        {
            _leader!.Fetch(request, _clock());
        }
    }

    private void SendToFollowers()
    {
        foreach ((IFollowerLink link, ReplicaRequest request) in _followers.Values)
        {
            link.Answer(this, request);
        }

        _followers.Clear();
    }

    // A follower that has left the in-sync replicas gets an answer without records: if it lives, it asks again.
    private void AskForLife(PartitionState state)
    {
        foreach ((int broker, (IFollowerLink link, ReplicaRequest request)) in _followers)
        {
            if (!state.InSync.Contains(broker))
            {
                _followers.Remove(broker);
                link.Answer(this, request);
            }
        }
    }

    private void AskLeader()
    {
        if (_follower is not null)
        {
            _toLeader?.Ask(this);
        }
    }
}

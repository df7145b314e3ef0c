using Skep.Kafka;
using Skep.Linux;
using Skep.Streams.Metadata;
using Skep.Streams.Replication;
using Skep.Streams.Storage;

namespace Skep.Streams.Brokers;

/// <summary>
/// This broker's replica of a partition: its log, and what the broker does with it, as leader or follower. The rules are those of
/// <see cref="PartitionLeader"/> and <see cref="PartitionFollower"/>. All of it is guarded by the log's lock.
/// </summary>
internal sealed partial class Replica
{
    /// <summary>How long a follower may lag before it leaves the in-sync replicas.</summary>
    private static readonly TimeSpan MaxLag = TimeSpan.FromSeconds(8);

    // A proposal that has changed nothing may have been lost.
    private static readonly TimeSpan ProposalTimeout = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan MaxProposalTimeout = TimeSpan.FromSeconds(4);

    private readonly PartitionLog _log;
    private readonly Func<TimeSpan> _clock;
    private readonly Queue<Waiting> _waitingForAll = [];
    private readonly Queue<Waiting> _waitingForDisk = [];
    private readonly Queue<Waiting> _waitingForDeletion = [];
    private BrokerIdentity? _self;
    private PartitionLeader? _leader;
    private PartitionFollower? _follower;
    private TimeSpan _flushed;
    private (SetChange Change, TimeSpan Time, int Count)? _proposed;

    // An end that the log had at a time, until it is synced.
    private (long End, TimeSpan Since) _syncing;

    // Whether anything has happened since a tick found nothing left to do.
    private volatile bool _needsTick = true;

    // Where this broker began to lead.
    private long _epochStart;

    /// <param name="clock">The time since the broker's process began.</param>
    public Replica(PartitionLog log, Func<TimeSpan> clock)
    {
        (_log, _clock) = (log, clock);
        (log.OnSynced, log.OnMissing) = (OnSynced, OnMissing);
    }

    public PartitionId Id => _log.Id;

    public TopicSettings Settings { get; private set; } = TopicSettings.Default;

    /// <summary>The latest state that the broker knows; null before the first one.</summary>
    public PartitionState? State { get; private set; }

    /// <summary>Whether this broker leads the partition.</summary>
    public bool Leads => _leader is not null;

    public long Start => _log.Start;

    public long End => _log.End.Offset;

    public long SizeBytes
    {
        get
        {
            lock (_log.Gate)
            {
                return _log.SizeBytes;
            }
        }
    }

    /// <summary>
    /// The offset up to which consumers may read. A follower learns it from its leader, and keeps it when it becomes the leader.
    /// </summary>
    public long HighWatermark => _log.Committed;

    /// <summary>Called when there is more to read, with the lock held.</summary>
    public event Action? MoreToRead;

    /// <summary>Applies a partition state from the managers.</summary>
    public void Learn(BrokerIdentity self, Topic topic)
    {
        lock (_log.Gate)
        {
            PartitionState state = topic.Partitions[Id.Index];
            _needsTick = true;

            // A new replica replaces others, so it must be on disk before it counts, even if the topic does not sync each batch.
            bool isLazy = topic.Settings.Log.IsLazy && state.InSync.Contains(self.Id);
            if (_log.Settings.IsLazy && !isLazy)
            {
                // From here on others rely on what this replica has.
                _log.Flush();
            }

            (Settings, _log.Settings) = (topic.Settings, topic.Settings.Log with { IsLazy = isLazy });
            if (IsCompacted)
            {
                _log.UseCompaction();
            }

            _leader?.MinInSync = topic.MinInSync(Id.Index);
            if (ReferenceEquals(self, _self) && state.Version <= State?.Version)
            {
                return;
            }

            if (!state.InSync.Contains(self.Id) && !state.IsRecovering)
            {
                // Such a log would count as the longest, and could not lead. A recovered state may be older than the logs.
                _log.TruncateCorruptEpoch(state.LeaderEpoch);
            }

            bool isOtherEpoch = !ReferenceEquals(self, _self) || State?.LeaderEpoch != state.LeaderEpoch;
            bool wasUnfit = IsUnfit;
            (_self, State) = (self, state);
            _fullFollowers.IntersectWith(state.Replicas);
            _comparesStart |= isOtherEpoch && _log.IsStartUnchecked && !state.Suspect.Contains(self.Id);
            if (state.InSync.Contains(self.Id) || state.Eligible.Contains(self.Id))
            {
                // Others rely on this log now, so it must not start over.
                EndStartComparison();
            }

            if (!isOtherEpoch)
            {
                _leader?.Learn(state, _clock());
                RecheckJoiningFollowers(state);
                ProbeFollowers(state);
                Commit();
                if (wasUnfit != IsUnfit)
                {
                    FetchFromLeader();
                }

                return;
            }

            _followersExpired.Clear();
            _purgeableBefore = 0;
            if (_leader is not null && state.Leader == self.Id)
            {
                // It stays the leader in a new epoch, so pending writes keep waiting.
                _followers.Clear();
                _followerStarts.Clear();
            }
            else
            {
                StopRole(KafkaError.NotLeader);
            }

            if (state.Leader == self.Id)
            {
                var settings = new ReplicationSettings(topic.MinInSync(Id.Index), MaxLag);
                _leader = new PartitionLeader(self.Id, self.Epoch, state, _log.Epochs, End, settings, _clock());
                _epochStart = End;
                LeadWithUncheckedStart();
                _leader.Sync(_log.Synced.Offset, _clock());
                DeleteBefore(state.MinStartOffset);
                Commit();
            }
            else if (state.Leader != PartitionState.NoLeader)
            {
                _follower = new PartitionFollower(self.Id, self.Epoch, state.LeaderEpoch, _log.Epochs);
            }
        }
    }

    /// <summary>Stops serving until the next state: the broker was fenced, or is shutting down.</summary>
    public void Forget()
    {
        lock (_log.Gate)
        {
            StopRole(KafkaError.NotLeader);
            (_self, State) = (null, null);
        }
    }

    /// <summary>Fails waits that have timed out, and checks followers and files.</summary>
    /// <param name="mayResign">Whether the managers let a leader resign.</param>
    /// <returns>The ISR change to request from the managers; null for none.</returns>
    public SetChange? Tick(TimeSpan now, bool mayResign = false)
    {
        if (!_needsTick)
        {
            return null;
        }

        lock (_log.Gate)
        {
            EndLate(_waitingForAll, now, "the in-sync replicas have not stored it in time; it may still be committed");
            EndLate(_waitingForDisk, now, "the leader has not synced it in time; it may still be committed");
            EndLate(_waitingForDeletion, now, "the in-sync replicas have not deleted the records in time");
            if (now - _flushed > Settings.FlushTime)
            {
                _flushed = now;
                _log.Flush();
            }

            SetChange? change = null;
            _syncing = _log.Synced.Offset >= Math.Min(_syncing.End, End) ? (End, now) : _syncing;
            if (_leader is { } leader)
            {
                UpdateHolder(leader.State); // the holder's node may have been removed
                leader.MayResign = mayResign;
                leader.WantsToResign = IsUnfit || BlocksMove(leader.State) || now - _syncing.Since > MaxLag;
                HearFollowers();
                change = leader.Propose(now);
                Commit();
                NotifyFollowers();
            }

            _log.StoreCommitted();
            _needsTick = change is not null || !IsIdle || (_leader is not null && _log.EarlierStart is not null);
            return change is not null && IsDue(change, now) ? change : null;
        }
    }

    private bool IsDue(SetChange change, TimeSpan now)
    {
        int count = _proposed is var (last, _, sent) && last.Version == change.Version && last.InSync.SequenceEqual(change.InSync)
            ? sent : 0;
        if (count > 0 && now - _proposed!.Value.Time < Backoff.After(count, ProposalTimeout, MaxProposalTimeout))
        {
            return false;
        }

        _proposed = (change, now, count + 1);
        return true;
    }

    // All replicas have everything, and the followers wait for more.
    private bool IsIdle => Settings.FlushTime == TimeSpan.MaxValue && (_leader is null
        || (_waitingForAll.Count + _waitingForDeletion.Count == 0 && _leader.HighWatermark == End && !_leader.WantsToResign
            && _followers.Count == _leader.State.Replicas.Length - 1 && _leader.State.InSync.Length == _leader.State.Replicas.Length));

    private void OnSynced()
    {
        if (_leader is { } leader)
        {
            leader.Sync(_log.Synced.Offset, _clock());
            Commit();
        }
        else if (!IsCopying)
        {
            // While it copies, it fetches again after each response.
            FetchFromLeader();
        }
    }

    // Completes the writes that wait for their records to be committed.
    private void Commit()
    {
        if (_leader is not { } leader)
        {
            return;
        }

        _needsTick = true;
        EndUpTo(_waitingForDisk, leader.Synced);
        EndUpTo(_waitingForAll, leader.HighWatermark);
        if (_waitingForDeletion.Count > 0)
        {
            EndUpTo(_waitingForDeletion, LowWatermark(leader));
        }

        if (leader.HighWatermark > HighWatermark)
        {
            _log.Commit(leader.HighWatermark);
            MoreToRead?.Invoke();
        }
    }

    private static void EndUpTo(Queue<Waiting> waiting, long offset)
    {
        while (waiting.TryPeek(out Waiting first) && first.End <= offset)
        {
            waiting.Dequeue().Result.Complete();
        }
    }

    // Timeouts differ, so the queue is not sorted by deadline.
    private static void EndLate(Queue<Waiting> queue, TimeSpan now, string message) =>
        EndWhere(queue, now, static (w, time) => w.Expires < time, KafkaError.RequestTimedOut, message);

    private static void EndWhere<T>(Queue<Waiting> queue, T argument, Func<Waiting, T, bool> isOver, short error, string? message)
    {
        for (int left = queue.Count; left > 0; left--)
        {
            Waiting waiting = queue.Dequeue();
            if (isOver(waiting, argument))
            {
                waiting.Result.Complete(error, message);
            }
            else
            {
                queue.Enqueue(waiting);
            }
        }
    }

    private void StopRole(short error)
    {
        (_leader, _follower, _isMatched, _proposed, _announced, Refusal) = (null, null, false, null, null, null);
        _initialLeaderStart = null;
        _followers.Clear();
        _followerStarts.Clear();
        _fullFollowers.Clear();
        (_lastFetches, IsIsolated) = (null, false);

        // Time without a leader proves nothing about the log's start. What is reported already stays reported.
        _laterStart = MissingFirstRecords is null ? null : _laterStart;
        EndWaits(error);
    }

    private void EndWaits(short error)
    {
        foreach (Queue<Waiting> queue in (Queue<Waiting>[])[_waitingForAll, _waitingForDisk, _waitingForDeletion])
        {
            EndWhere(queue, 0, static (_, _) => true, error, null);
        }

        MoreToRead?.Invoke();
    }

    private readonly record struct Waiting(long End, TimeSpan Expires, Acknowledgement Result);
}

using Skep.Streams.Replication;
using Skep.Streams.Storage;

namespace Skep.Streams.Brokers;

/// <summary>A follower's connection to its leader, as the leader sees it.</summary>
internal interface IFollowerLink
{
    /// <summary>Queues a response for the follower. It is built when the connection can send it.</summary>
    void Respond(Replica replica, ReplicaRequest request);
}

internal sealed partial class Replica
{
    // The followers whose fetch is waiting for more records.
    private readonly Dictionary<int, (IFollowerLink Link, ReplicaRequest Request)> _followers = [];

    // The start of each follower's log on its disk.
    private readonly Dictionary<int, long> _followerStarts = [];

    // The followers whose last fetch reported a full disk.
    private readonly HashSet<int> _fullFollowers = [];

    public void HandleFetch(ReplicaRequest request, IFollowerLink link)
    {
        lock (_log.Gate)
        {
            // A follower that took this broker for one of 0.3.0 when it connected first asks for the start, and does not send its own.
            if (_leader is not { } leader || request.LogStart < 0)
            {
                link.Respond(this, request);
                return;
            }

            if (request.LeaderEpoch == leader.State.LeaderEpoch)
            {
                _lastFetches?[request.Broker] = _clock();
            }

            if (request.IsFull)
            {
                _fullFollowers.Add(request.Broker);
            }
            else
            {
                _fullFollowers.Remove(request.Broker);
            }

            // A follower that still has deleted records does not join the in-sync replicas.
            bool hasDeleted = request.LogStart >= Start || (_log.IsStartUnchecked && request.End >= Start);
            bool mayJoin = hasDeleted && !SkipsFirstRecords(leader, request) && !MayReplaceFirstRecords(leader.State, request);
            bool countsAsProgress = mayJoin || leader.State.InSync.Contains(request.Broker);
            ReplicaResponse response = countsAsProgress ? leader.Fetch(request, _clock()) : Respond(leader, request);
            if (response.Result == ReplicaResult.Records)
            {
                _followerStarts[request.Broker] = request.LogStart;
                _followersExpired[request.Broker] = request.ExpiredBefore;
                NoteFollowerStart(leader.State, request);
            }

            Commit();
            bool hasNews = response.Result == ReplicaResult.Records && _followersToTell?.Remove(request.Broker) == true;
            if (response.Result == ReplicaResult.Records && (request.End >= End || AwaitsRepair(request)) && hasDeleted && !hasNews)
            {
                _followers[request.Broker] = (link, request);
                return;
            }

            if (response.Result != ReplicaResult.OtherEpoch)
            {
                _followers.Remove(request.Broker);
            }

            link.Respond(this, request);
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
                    HearWaiting(waiting.Request);
                    _followers.Remove(broker);
                    _needsTick = true;
                }
            }
        }
    }

    /// <summary>Builds the response for a follower.</summary>
    /// <param name="request">Its fetch request.</param>
    /// <param name="buffer">Receives the records.</param>
    /// <param name="length">Their bytes. If the next batch is longer than the buffer, minus its length.</param>
    /// <returns>null if another broker leads.</returns>
    public LeaderResponse? BuildResponse(ReplicaRequest request, Span<byte> buffer, out int length)
    {
        length = 0;
        Reading reading;
        LeaderResponse response;
        lock (_log.Gate)
        {
            if (_leader is not { } leader)
            {
                return null;
            }

            ReplicaResponse result = Respond(leader, request);
            response = new LeaderResponse(
                result.HighWatermark < HighWatermark ? result with { HighWatermark = HighWatermark } : result, Start, HasMore: false)
            {
                IsStartUnchecked = _log.IsStartUnchecked,
                EarlierStart = _log.EarlierStart,
                PurgeableBefore = _purgeableBefore,
                PurgedBefore = _log.Compaction.PurgedBefore,
            };
            if (result.Result != ReplicaResult.Records || request.End < Start || request.End >= End)
            {
                return response;
            }

            if (request.IsFull)
            {
                return response with { HasMore = true };
            }

            _isUsed = true;
            reading = Begin(request.End, End);
            if (!AwaitsRepair(request) && _log.MissingAt(request.End) is { } missing)
            {
                // The follower continues after the range, and looks for its records as this replica does.
                length = Placeholder.Bytes;
                return response with { HasMore = _log.WritePlaceholder(buffer, request.End, missing.To) < End };
            }
        }

        length = Read(reading, buffer, request.WantsVerification, out long next);
        return response with { HasMore = next < reading.Limit };
    }

    private ReplicaResponse Respond(PartitionLeader leader, ReplicaRequest request)
    {
        ReplicaResponse response = leader.Respond(request);
        return response.Result != ReplicaResult.OtherEpoch && SkipsFirstRecords(leader, request)
            ? response with { Result = ReplicaResult.Diverges, Epoch = EpochHistory.None, EpochEnd = Start }
            : response;
    }

    // An empty log has no epoch to prove that the records it deleted were this log's: an unclean election may have reused their offsets.
    private bool SkipsFirstRecords(PartitionLeader leader, ReplicaRequest request) =>
        request.LastEpoch == EpochHistory.None && request.End > Start && !leader.ReliesOn(request.Broker, request.BrokerEpoch);

    // If a follower of Skep 0.2.0 led with a placeholder, consumers would skip records that another replica has.
    private bool AwaitsRepair(ReplicaRequest request) =>
        request.IsVersion1 && _log.MissingAt(request.End) is { State: not MissingState.Lost };

    // The start that all replicas have on disk which are in sync, or may become so without another fetch.
    private long LowWatermark(PartitionLeader leader) => leader.State.Replicas
        .Where(r => r != _self!.Id && leader.WaitsFor(r, _clock()))
        .Select(r => _followerStarts.GetValueOrDefault(r)).Append(_log.SyncedStart).Min();

    private void HearFollowers()
    {
        foreach ((_, ReplicaRequest request) in _followers.Values)
        {
            HearWaiting(request);
        }
    }

    // A follower that waits has everything up to now, however old its request is.
    private void HearWaiting(ReplicaRequest request)
    {
        if (_leader is { } leader && !MayReplaceFirstRecords(leader.State, request))
        {
            leader.Fetch(request, _clock());
        }
    }

    private void SendToFollowers()
    {
        foreach ((IFollowerLink link, ReplicaRequest request) in _followers.Values)
        {
            link.Respond(this, request);
        }

        _followers.Clear();
    }

    // Under load, followers learn the high watermark with the next records. When those stop, it is sent separately, since one of them may
    // be the next leader.
    private void NotifyFollowers() => RespondWhere(HighWatermark, static (request, watermark) => request.HighWatermark < watermark);

    // A follower that has left the in-sync replicas gets a response without records: if it is alive, it fetches again.
    private void ProbeFollowers(PartitionState state) => RespondWhere(state, static (request, now) => !now.InSync.Contains(request.Broker));

    private void RespondWhere<T>(T argument, Func<ReplicaRequest, T, bool> isDue)
    {
        foreach ((int broker, (IFollowerLink link, ReplicaRequest request)) in _followers)
        {
            if (isDue(request, argument))
            {
                _followers.Remove(broker);
                link.Respond(this, request);
            }
        }
    }
}

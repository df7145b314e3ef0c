using Skep.Raft.Log;

namespace Skep.Raft.Consensus;

internal sealed partial class RaftCore
{
    private const int MaxVoters = 7;
    private const int MaxLearners = 32;

    /// <summary>
    /// Changes the members to any other set. If voters change, the group enters joint consensus, and this leader or the next leaves it
    /// automatically.
    /// </summary>
    /// <returns>null, or the reason for the rejection.</returns>
    public string? ChangeConfiguration(IReadOnlyList<RaftMember> voters, IReadOnlyList<RaftMember> learners)
    {
        RaftConfiguration current = _log.Configuration;
        if (Refusal(current, voters, learners) is { } refusal)
        {
            return refusal;
        }

        bool sameVoters = voters.Select(v => v.Id).ToHashSet().SetEquals(current.Voters.Select(v => v.Id));
        IReadOnlyList<RaftMember> outgoing = sameVoters || HasFault(CoreFaults.SingleStepChange) ? [] : current.Voters;
        AppendConfiguration(new RaftConfiguration(voters, outgoing, learners));
        return null;
    }

    private string? Refusal(RaftConfiguration current, IReadOnlyList<RaftMember> voters, IReadOnlyList<RaftMember> learners)
    {
        if (Role != Role.Leader)
        {
            return $"member {Id:x} is not the leader; send the request to the leader";
        }

        if (_transferTarget != 0)
        {
            return $"leadership is being transferred to {_transferTarget:x}; try again afterwards";
        }

        if (current.IsJoint() || _log.ConfigurationIndex > Commit)
        {
            return "a membership change is in progress; try again afterwards";
        }

        if (Commit < _termStart)
        {
            return "the leader is new and has not committed anything yet; try again";
        }

        if (voters.Count is 0 or > MaxVoters)
        {
            return $"{voters.Count} voters were requested, expected 1 to {MaxVoters}";
        }

        if (learners.Count > MaxLearners)
        {
            return $"{learners.Count} learners were requested, expected at most {MaxLearners}";
        }

        var ids = voters.Concat(learners).Select(m => m.Id).ToList();
        if (ids.Contains(0) || ids.Distinct().Count() != ids.Count)
        {
            return "every member needs a unique non-zero id, and is either a voter or a learner";
        }

        foreach (RaftMember? voter in voters.Where(v => !current.IsVoter(v.Id)))
        {
            if (!current.MemberIds().Contains(voter.Id) || !_progress.TryGetValue(voter.Id, out Progress? progress))
            {
                return $"member {voter.Id:x} is not in the group: add it as a learner first";
            }

            if (!IsCaughtUp(progress))
            {
                return $"learner {voter.Id:x} has the log up to {progress.Match} of {_log.LastIndex}: try again when it has caught up";
            }
        }

        return null;
    }

    private bool IsCaughtUp(Progress progress) =>
        progress.State == ProgressState.Replicate && progress.Match + _options.CaughtUpEntries >= _log.LastIndex;

    private void AppendConfiguration(RaftConfiguration configuration)
    {
        _log.Append(LogRecord.Configuration(_options.Group, _log.LastIndex + 1, Term, configuration.Encode()));
        TrackMembers();
        AdvanceOwn();
    }

    private void TrackMembers()
    {
        var ids = _log.Configuration.MemberIds().Append(Id).ToHashSet();
        foreach ((ulong id, Progress progress) in _progress)
        {
            progress.LeavingSinceMs = ids.Contains(id) ? null : progress.LeavingSinceMs ?? _nowMs;
        }

        foreach (ulong id in ids)
        {
            _progress.TryAdd(id, new Progress(_options, _log.LastIndex + 1, _nowMs));
        }
    }

    /// <summary>
    /// Removed members are sent the entry that removes them, for an election timeout at most: without it they would keep requesting votes.
    /// </summary>
    private void ForgetRemovedMembers()
    {
        IEnumerable<KeyValuePair<ulong, Progress>> gone = _progress.Where(p => p.Value.LeavingSinceMs is { } since
            && (_nowMs - since >= _options.ElectionTimeoutMs || (Commit >= _log.ConfigurationIndex
                && p.Value.Match >= _log.ConfigurationIndex && p.Value.CommitSent >= _log.ConfigurationIndex)));
        foreach ((ulong id, Progress _) in gone.ToList())
        {
            _progress.Remove(id);
        }
    }

    /// <summary>
    /// Takes the next step of a membership change: from the joint configuration, once it is committed, to the new one. A leader that is not
    /// in the new one steps down when that is committed (Raft paper, 6).
    /// </summary>
    private void ContinueChange()
    {
        if (Role != Role.Leader || _transferTarget != 0 || _log.ConfigurationIndex > Commit || Commit < _termStart)
        {
            return;
        }

        RaftConfiguration configuration = _log.Configuration;
        if (configuration.IsJoint())
        {
            AppendConfiguration(configuration with { OutgoingVoters = [] });
        }
        else if (!configuration.IsVoter(Id))
        {
            HandOverAndLeave();
        }
    }

    /// <summary>Announces that the change is committed, sends TimeoutNow to a voter with the whole log, and steps down.</summary>
    private void HandOverAndLeave()
    {
        SendEntries();
        RevokeLease();
        foreach (RaftMember voter in _log.Configuration.Voters)
        {
            if (_progress[voter.Id].Match == _log.LastIndex)
            {
                Send(ToFollower(MessageType.TimeoutNow, voter.Id) with { Index = _log.LastIndex }, 0);
                break;
            }
        }

        BecomeFollower(Term, 0);
    }
}

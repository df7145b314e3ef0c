using Skep.V1;

namespace Skep.Api;

/// <summary>Summarizes the state of the managers in one sentence.</summary>
public static class ManagersSummary
{
    /// <summary>For example "2 of 3 managers up: one more failure stops writes".</summary>
    /// <param name="status">The status that a manager returned.</param>
    public static string Of(ManagersStatus status)
    {
        List<ManagerMember> voters = [.. ManagersQuorum.Voters(status)];
        if (voters.Count == 0)
        {
            return $"No managers known: {status.Why}";
        }
        if (RemovedNode.IsRefusal(status.Why))
        {
            return $"This manager's {status.Why}; {status.Mend}";
        }
        int up = voters.Count(static m => m.Reachable);
        return $"{up} of {voters.Count} managers up: {Rest(status, voters.Count, voters.Count - up)}";
    }

    private static string Rest(ManagersStatus status, int voters, int missing)
    {
        if (ManagersQuorum.LacksVotes(status))
        {
            return $"no quorum, because {status.Why}: {status.Mend}";
        }
        if (!status.HasQuorum)
        {
            return missing == 0
                ? "no quorum yet, because the managers are changing"
                : $"no quorum. Writes wait for {ManagersQuorum.Wanted(status)}; if addresses have changed, start each manager with "
                + $"{ManagersQuorum.HintFlag}; if they are permanently lost: {ManagersQuorum.ForceFlag} on this machine";
        }
        if (status.Leader.Length == 0)
        {
            return "no leader yet, an election is in progress";
        }
        string more = missing > 0 ? "more " : "";
        return status.FailuresSurvived switch
        {
            0 when voters == 1 => "its failure stops writes; three managers tolerate one failure",
            0 => $"one {more}failure stops writes",
            1 => $"can tolerate one {more}failure",
            var n => $"can tolerate {ManagersQuorum.Number((int)n)} {more}failures",
        };
    }
}

using Skep.V1;

namespace Skep.Api;

/// <summary>Derives from the reachable managers whether they have a quorum, and how many more may fail.</summary>
public static class ManagersQuorum
{
    /// <summary>The command for users who have permanently lost the other managers.</summary>
    public const string ForceFlag = "swarmd --force-new-cluster";

    /// <summary>The members that vote; during a change of the members also those that are leaving.</summary>
    public static IEnumerable<ManagerMember> Voters(ManagersStatus status)
    {
        return status.Members.Where(static m => m.Kind != ManagerMember.Types.Kind.Learner);
    }

    /// <summary>The flag for a manager that cannot find the others at their old addresses.</summary>
    public const string HintFlag = "--join-addr ADDRESS-OF-ANOTHER-MANAGER";

    /// <summary>
    /// Fills in what follows from <see cref="ManagersStatus.Members"/>: whether there is a quorum, how many more managers may fail, which
    /// are missing, why, and how to fix it.
    /// </summary>
    /// <param name="status">The status with its members; this method changes it.</param>
    public static ManagersStatus Conclude(ManagersStatus status)
    {
        // During a change of the members, both the old and the new members need a majority.
        List<ManagerMember> all = [.. Voters(status)];
        List<ManagerMember> staying = [.. all.Where(static m => m.Kind == ManagerMember.Types.Kind.Voter)];
        bool hasLeader = status.Members.Any(static m => m.Leader);
        status.HasQuorum = Spare(m => m.Reachable && (hasLeader || !m.Recovering)) >= 0;

        // A manager that is behind cannot acknowledge the next write in place of one that fails.
        status.FailuresSurvived = (uint)Math.Max(0, Spare(static m => m is { Reachable: true, Lagging: false, Recovering: false }));
        status.Missing.Clear();
        status.Missing.AddRange(
            all.Where(static m => !m.Reachable).Select(
                static m => m.NodeId.Length > 0 ? m.NodeId : m.RaftId.ToString("x", System.Globalization.CultureInfo.InvariantCulture)));
        (status.Why, status.Mend) = ("", "");
        if (all.Count == 0)
        {
            status.Why = "this manager has not joined the others yet";
            status.Mend = "make sure that the manager it joins is running; this one retries automatically";
        }
        else if (LacksVotes(status))
        {
            status.Why = $"{Join([.. all.Where(static m => m.Recovering).Select(Name)], "and")} has lost log entries and does not vote, "
                + "and the others are too few to elect a leader";
            string force = $"stop a manager that has not lost entries, and start it as {ForceFlag}";
            status.Mend = status.Missing.Count > 0 ? $"restart {Wanted(status)}; if that is not possible, {force}" : force;
        }
        else if (!status.HasQuorum)
        {
            int up = all.Count(static m => m.Reachable);
            status.Why = $"{up} of {all.Count} managers {(up == 1 ? "is" : "are")} reachable, but {Majority(all.Count)} are needed";
            status.Mend =
                $"restart {Wanted(status)}; if addresses have changed, start each manager with {HintFlag}; if they are permanently "
                + $"lost, stop one remaining manager and start it as {ForceFlag}";
        }
        return status;

        int Spare(Func<ManagerMember, bool> counts) =>
            Math.Min(all.Count(counts) - Majority(all.Count), staying.Count(counts) - Majority(staying.Count));
    }

    /// <summary>Whether there is no quorum while a reachable manager does not vote.</summary>
    public static bool LacksVotes(ManagersStatus status) =>
        !status.HasQuorum && Voters(status).Any(static m => m is { Reachable: true, Recovering: true });

    /// <summary>How many of the voters form a majority.</summary>
    public static int Majority(int voters) => (voters / 2) + 1;

    /// <summary>Names the missing voters, and how many of them must come back: "a or b", "a and b", "two of a, b and c".</summary>
    public static string Wanted(ManagersStatus status)
    {
        List<ManagerMember> all = [.. Voters(status)];
        List<string> missing = [.. all.Where(static m => !m.Reachable).Select(Name)];
        int needed = Math.Max(1, Majority(all.Count) - (all.Count - missing.Count));
        return missing.Count <= 1 ? string.Concat(missing)
            : needed == 1 ? Join(missing, "or")
            : needed >= missing.Count ? Join(missing, "and")
            : $"{Number(needed)} of {Join(missing, "and")}";
    }

    /// <summary>Writes a small number as a word.</summary>
    internal static string Number(int n) =>
        n switch { 1 => "one", 2 => "two", 3 => "three", _ => n.ToString(System.Globalization.CultureInfo.InvariantCulture) };

    private static string Name(ManagerMember m)
    {
        string name = m.Hostname.Length > 0
            ? m.Hostname
            : m.NodeId.Length > 0 ? m.NodeId : m.RaftId.ToString("x", System.Globalization.CultureInfo.InvariantCulture);
        return m.Address.Length > 0 ? $"{name} ({m.Address})" : name;
    }

    private static string Join(List<string> words, string last) =>
        words is [var only] ? only : $"{string.Join(", ", words[..^1])} {last} {words[^1]}";
}

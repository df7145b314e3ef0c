using Skep.Api;
using Skep.Manager.Problems;
using Skep.Store;
using Skep.V1;

namespace Skep.Manager.Incidents;

/// <summary>Reports changes of users that streams has not applied: until then, brokers accept a removed user or an old password.</summary>
internal static class UserChangeProblems
{
    // Every change is pending for a moment, and a new leader needs a few seconds for those that it finds.
    private static readonly TimeSpan ExpectedTime = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan AlertAfter = TimeSpan.FromMinutes(1);

    public static IEnumerable<Problem> Find(IStoreLists lists, DateTimeOffset now)
    {
        int overdue = lists.ResourcesOfKind(SharedKinds.UserChange)
            .Where(static change => SharedKinds.UserChanges.KeyOf(change) is not null)
            .Count(change => now - change.Meta.CreatedAt.ToDateTimeOffset() > ExpectedTime);
        if (overdue > 0)
        {
            // Viewers see it, and may not list the users.
            var text = new ProblemText(
                "users",
                $"Streams lacks the latest change of {UserText.Count(overdue, "user")}, so brokers may still accept old credentials",
                "The leader retries by itself. Check that the Raft group of streams has a leader, and that the managers' disks have space",
                "users");
            yield return new("user", "cluster", ProblemSeverity.Warning, AlertAfter, () => text);
        }
    }
}
